import type { DnsExplainResponse } from '../../../api/dns.ts'
import { defineTexts } from '../../i18n.ts'

type SpareOutcome = NonNullable<NonNullable<DnsExplainResponse['decided']>['spare']>

/** UI strings that explain whether an answer has a spare address. */
export const spareTexts = defineTexts<Readonly<Record<SpareOutcome, string>>>(
  {
    yes:
      'The second address is a spare. Most programs try it if the first one fails, ' +
      "but Java's own HTTP clients do not.",
    none_alike:
      'There is no spare, because no other address has the same share and is equally close.',
    resolver: 'There is no spare, because this client may be a resolver that asks for other hosts.',
    unknown_address:
      "There is no spare, because the query does not show the client's address in this IP version.",
  },
  {
    yes:
      '第二个地址是备用地址。第一个连接失败时，多数程序会改用它，' +
      '但 Java 自带的 HTTP 客户端不会。',
    none_alike: '没有备用地址：其他地址的占比不同，或与此客户端的距离不同。',
    resolver: '没有备用地址：此客户端可能是替其他主机查询的解析器。',
    unknown_address: '没有备用地址：从查询中看不出客户端在此 IP 版本下的地址。',
  },
)
