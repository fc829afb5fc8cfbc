import type { ComponentChildren } from 'preact'
import type { DnsExplainResponse } from '../../../api/dns.ts'
import { defineTexts, number, percent, plural } from '../../i18n.ts'

type Locality = NonNullable<DnsExplainResponse['decided']>['area']
/**
 * UI strings for each result of looking up a name in a zone, such as a wildcard match, a delegation
 * or no such name.
 */
type NameKindTexts = Readonly<
  Record<Exclude<DnsExplainResponse['place']['kind'], 'elsewhere'>, ZoneText>
>
type ZoneText = (zone: string) => string
type LocalityTexts = Readonly<Partial<Record<Locality, (cluster: string) => string>>>

const LOCALITY_EN: LocalityTexts = {
  local: (cluster) => `The client is in the cluster ${cluster}, so only that one answers`,
  beyond: (cluster) => `The client is in the cluster ${cluster}, but too few are healthy there`,
  none: (cluster) => `The client is in the cluster ${cluster}, and no other one may answer`,
}
const LOCALITY_ZH: LocalityTexts = {
  local: (cluster) => `客户端属于集群 ${cluster}，只返回该集群的实例`,
  beyond: (cluster) => `客户端属于集群 ${cluster}，但那里的健康实例太少`,
  none: (cluster) => `客户端属于集群 ${cluster}，不允许返回其他集群的实例`,
}

const NAME_KINDS_EN: NameKindTexts = {
  service: () => 'A service has this name',
  records: (zone) => `It is in the zone ${zone} of this server`,
  wildcard: (zone) => `A wildcard of the zone ${zone} stands for it`,
  redirected: (zone) => `The zone ${zone} has all names there under another one`,
  parent: (zone) => `The zone ${zone} has only names below it`,
  none: (zone) => `The zone ${zone} of this server has no such name`,
  delegated: (zone) => `The zone ${zone} leaves it to other servers`,
  not_ready: (zone) => `The zone ${zone} cannot be answered yet`,
}
const NAME_KINDS_ZH: NameKindTexts = {
  service: () => '这个名称对应一个服务',
  records: (zone) => `它在本服务器的区域 ${zone} 中`,
  wildcard: (zone) => `由区域 ${zone} 的通配符记录应答`,
  redirected: (zone) => `区域 ${zone} 把这些名称指向另一个名称`,
  parent: (zone) => `区域 ${zone} 中只有它的下级名称`,
  none: (zone) => `本服务器的区域 ${zone} 中没有这个名称`,
  delegated: (zone) => `区域 ${zone} 把它委派给其他服务器`,
  not_ready: (zone) => `区域 ${zone} 暂时不能应答`,
}

export const dnsTexts = defineTexts(
  {
    title: 'Ask DNS',
    what: 'What does a client get, and why? Type a service, any name, a URL or an address.',
    name: 'Name',
    type: 'Type',
    askedBy: 'Asked by',
    you: 'your address',
    ask: 'Ask',
    forExample: 'For example:',
    answer: 'The answer',
    from: (rcode: string, server: string) => `${rcode}, from ${server}`,
    noRecords: (name: string, type: string) => `${name} has no ${type} records`,
    isService: 'A service has this name',
    serviceIs: (service: ComponentChildren, group: string, namespace: string) => (
      <>
        {service} in {group} of the namespace {namespace}
      </>
    ),
    mayAnswer: (some: number, all: number) => {
      if (all === 0) return 'It has no instances'
      if (some === 0) return `None of its ${plural(all, 'instance', 'instances')} can be answered`
      if (some === all)
        return all === 1
          ? 'Its one instance is answered'
          : `All ${number(all)} instances can be answered`
      return `${number(some)} of its ${number(all)} instances can be answered`
    },
    leftOut: (count: number) =>
      `${number(count)} ${count === 1 ? 'is' : 'are'} left out: the list says why`,
    isProtected: 'too few are healthy, so unhealthy ones are answered, too: they may work',
    near: LOCALITY_EN,
    chosen: (some: number, all: number) =>
      some === 1
        ? `One of the ${number(all)} was chosen`
        : `${number(some)} of the ${number(all)} were chosen`,
    allChosen: (all: number) => `All ${number(all)} are in the answer`,
    srv: 'with ports and weights',
    because: {
      asked: 'as the name asks',
      setting: 'as many as the settings of the service say',
      only_one: 'there is no other one',
      weights_differ: 'by weight, because the weights differ.',
      same_network: 'the nearest one, because clients would sort several.',
      up_to_8: 'up to 8, in a new order each time.',
    },
    getsAll: (name: ComponentChildren) => <>{name} gets all</>,
    truncated: 'The answer is too long for one packet',
    truncatedWhy: 'the client asks again over TCP, and gets all of it',
    cached: (seconds: number) =>
      seconds === 0 ? 'Caches do not keep it' : `Caches may keep it for ${number(seconds)} s`,
    cachedWhy: (seconds: number): string =>
      seconds === 0 ? 'so clients see each change at once' : 'so long a client may miss a change',
    hidden: 'You may not read this service',
    hiddenWhy: (records: number): string => `records that clients get: ${number(records)}`,
    noService: 'No service has this name',
    places: NAME_KINDS_EN,
    isAddress: (ip: string) => `${ip} is an address: its name was asked for`,
    servicesWith: (ip: string) => `Services with ${ip}`,
    alias: (name: string, target: string) => `${name} is an alias of ${target}`,
    otherType: 'It has no record of this type',
    hasTypes: (types: ComponentChildren) => <>but of others:{types}</>,
    failed: 'There is no answer now',
    noZone: 'No zone of this server has this name',
    servicesEnd: (zone: string) => `names of services end in ${zone}`,
    reserved: 'nobody is asked for it: it is a name for special use',
    isForwarded: (servers: readonly string[]) => `It is asked for at ${servers.join(', ')}`,
    route: (suffix: string) =>
      suffix === '.' ? 'as all names that no zone here has' : `as all names below ${suffix}`,
    says: (server: string) => `${server} answered`,
    saysNo: (server: string) => `${server} says that there is no such name`,
    took: (ms: number) => `now, in ${number(ms, 1)} ms`,
    fromCache: (seconds: number) => `${number(seconds)} s ago: it was in the cache`,
    stale: 'a while ago: nobody answers now, so the old answer is used',
    didYouMean: (name: ComponentChildren) => <>Did you mean {name}?</>,
    whyThese: 'Why these instances?',
    inAndOut: (some: number, others: number) =>
      `${number(some)} in the answer, ${number(others)} not`,
    instance: 'Instance',
    inAnswer: 'In the answer',
    why: 'Why',
    yes: 'Yes',
    no: 'No',
    notThisTime: 'Not this time',
    onlyFirst: (some: number, all: number) =>
      `Only ${number(some)} of ${number(all)} instances are here.`,
  },
  {
    title: '查询 DNS',
    what: '客户端会得到什么？为什么？可输入服务、任意名称、URL 或地址。',
    name: '名称',
    type: '类型',
    askedBy: '查询来源',
    you: '你的地址',
    ask: '查询',
    forExample: '例如：',
    answer: '应答',
    from: (rcode, server) => `${rcode}，来自 ${server}`,
    noRecords: (name, type) => `${name} 没有 ${type} 记录`,
    isService: '这个名称对应一个服务',
    serviceIs: (service, group, namespace) => (
      <>
        {service}，分组 {group}，命名空间 {namespace}
      </>
    ),
    mayAnswer: (some, all) => {
      if (all === 0) return '它没有实例'
      return some === all
        ? `全部 ${number(all)} 个实例都可返回`
        : `${number(all)} 个实例中有 ${number(some)} 个可返回`
    },
    leftOut: (count) => `${number(count)} 个不返回，原因见列表`,
    isProtected: '健康实例太少，所以也返回不健康的实例：它们可能可用',
    near: LOCALITY_ZH,
    chosen: (some, all) => `从 ${number(all)} 个中选出 ${number(some)} 个`,
    allChosen: (all) => `应答包含全部 ${number(all)} 个`,
    srv: '带端口和权重',
    because: {
      asked: '数量由名称指定',
      setting: '数量由服务设置决定',
      only_one: '没有其他实例',
      weights_differ: '权重不同，按权重选择。',
      same_network: '只返回最近的一个：多个地址会被客户端重新排序。',
      up_to_8: '最多 8 个，每次顺序不同。',
    },
    getsAll: (name) => <>查询 {name} 可得到全部</>,
    truncated: '应答太长，一个数据包放不下',
    truncatedWhy: '客户端会改用 TCP 再次查询，得到全部内容',
    cached: (seconds) => (seconds === 0 ? '缓存不会保留' : `缓存最多保留 ${number(seconds)} 秒`),
    cachedWhy: (seconds) =>
      seconds === 0 ? '客户端会立即看到变更' : '在此期间客户端可能看不到变更',
    hidden: '你没有查看此服务的权限',
    hiddenWhy: (records) => `客户端得到 ${number(records)} 条记录`,
    noService: '没有服务使用这个名称',
    places: NAME_KINDS_ZH,
    isAddress: (ip) => `${ip} 是地址：查询的是它的名称`,
    servicesWith: (ip) => `使用 ${ip} 的服务`,
    alias: (name, target) => `${name} 是 ${target} 的别名`,
    otherType: '它没有此类记录',
    hasTypes: (types) => <>但有其他类型：{types}</>,
    failed: '现在没有应答',
    noZone: '本服务器的区域中没有这个名称',
    servicesEnd: (zone) => `服务的名称以 ${zone} 结尾`,
    reserved: '这是特殊用途的名称，不会向其他服务器查询',
    isForwarded: (servers) => `转发到 ${servers.join('、')}`,
    route: (suffix) =>
      suffix === '.' ? '本服务器没有的名称都转发到那里' : `${suffix} 下的名称都转发到那里`,
    says: (server) => `${server} 已应答`,
    saysNo: (server) => `${server} 称没有这个名称`,
    took: (ms) => `刚刚查询，用时 ${number(ms, 1)} 毫秒`,
    fromCache: (seconds) => `${number(seconds)} 秒前，来自缓存`,
    stale: '早些时候：现在没有服务器应答，所以使用旧的应答',
    didYouMean: (name) => <>你要找的是 {name} 吗？</>,
    whyThese: '为什么是这些实例？',
    inAndOut: (some, others) => `返回 ${number(some)} 个，不返回 ${number(others)} 个`,
    instance: '实例',
    inAnswer: '是否返回',
    why: '原因',
    yes: '返回',
    no: '不返回',
    notThisTime: '本次未选中',
    onlyFirst: (some, all) => `这里只有 ${number(all)} 个实例中的 ${number(some)} 个。`,
  },
)

export const zoneTexts = defineTexts(
  {
    zones: 'Zones',
    services: (count: number) => plural(count, 'service', 'services'),
    records: (count: number) => plural(count, 'record', 'records'),
    well: 'Served',
    warn: 'Old version',
    bad: 'Not served',
    oldServed: (count: number) =>
      `The file has ${plural(count, 'mistake', 'mistakes')}, so the version before it is served.`,
    notServed: (count: number) =>
      `The file has ${plural(count, 'mistake', 'mistakes')}, so nothing of it is served.`,
  },
  {
    zones: '区域',
    services: (count) => `${number(count)} 个服务`,
    records: (count) => `${number(count)} 条记录`,
    well: '正常',
    warn: '旧版本',
    bad: '未生效',
    oldServed: (count) => `文件有 ${number(count)} 处错误，所以继续使用上一个版本。`,
    notServed: (count) => `文件有 ${number(count)} 处错误，所以没有生效。`,
  },
)

export const forwardingTexts = defineTexts(
  {
    title: 'Forwarded names',
    cached: (share: number) => `${percent(share)} come from the cache`,
    nobody: 'Other names are not forwarded. To forward them, set dns.forward to your DNS servers.',
    only: (suffixes: readonly string[]) => `for ${suffixes.join(', ')}`,
    failed: (failed: number, all: number) => `${number(failed)} of ${number(all)} failed`,
    states: {
      well: 'Answers',
      unused: 'Not asked yet',
      silent: 'Does not answer',
      looping: 'Leads back to this server',
    },
  },
  {
    title: '转发的域名',
    cached: (share) => `${percent(share)} 来自缓存`,
    nobody: '不转发其他域名。可用设置 dns.forward 指定服务器。',
    only: (suffixes) => `用于 ${suffixes.join('、')}`,
    failed: (failed, all) => `${number(all)} 次中失败 ${number(failed)} 次`,
    states: {
      well: '正常',
      unused: '尚未查询',
      silent: '没有应答',
      looping: '又指回本服务器',
    },
  },
)
