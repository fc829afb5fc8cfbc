import { defineTexts, number, plural } from '../../i18n.ts'

export const callerTexts = defineTexts(
  {
    callers: 'Callers',
    dnsClients: 'DNS clients',
    subscribers: 'Nacos subscribers',
    lookups: 'Names that this host has asked for',
    client: 'Client',
    runs: 'Runs',
    andOthers: 'and others',
    name: 'Name',
    via: 'Via',
    lastLookup: 'Last lookup',
    asked: (name: string, at: string) => `${name} was last asked for on ${at}.`,
    notAsked: (name: string, since: string) =>
      `${name} has not been asked for since the observation began on ${since}.`,
    clientsSince: (count: number, since: string) =>
      `${plural(count, 'client', 'clients')} since ${since}.`,
    namesSince: (count: number, since: string) =>
      `${plural(count, 'name', 'names')} since ${since}.`,
    noAddresses: 'Addresses are not kept, because dns.callers is none.',
    hidden:
      'Only administrators see the addresses of DNS clients. If authentication is or was ' +
      'disabled on the network, run sudo cairn callers on a server.',
    incomplete:
      'This list is incomplete: some clients did not fit. cairn callers --reset makes room.',
    silent: (member: string) => `Member ${member} did not answer, so its lookups are unknown.`,
    gap: (member: string | null, from: string, to: string) =>
      `${member ?? 'The server'} was down or has lost its lookups between ${from} and ${to}.`,
    added: (at: string) => `The name was added on ${at}, so earlier lookups are unknown.`,
    secondaries:
      'A secondary serves this zone, and Cairn does not see the lookups that it answers.',
    onlyLatest: (count: number) => `Only the latest ${number(count)} are shown.`,
    limits:
      'A resolver in front of Cairn hides its clients, and an open connection needs no lookup.',
  },
  {
    callers: '调用方',
    andOthers: '等',
    dnsClients: 'DNS 客户端',
    subscribers: 'Nacos 订阅者',
    lookups: '此主机查询过的域名',
    client: '客户端',
    runs: '运行的服务',
    name: '域名',
    via: '经由',
    lastLookup: '最近查询',
    asked: (name, at) => `${name} 最近一次被查询是在 ${at}。`,
    notAsked: (name, since) => `自 ${since} 开始观测以来，${name} 未被查询过。`,
    clientsSince: (count, since) => `自 ${since} 以来有 ${number(count)} 个客户端。`,
    namesSince: (count, since) => `自 ${since} 以来查询过 ${number(count)} 个域名。`,
    noAddresses: 'dns.callers 为 none，因此不保留地址。',
    hidden:
      '只有管理员能看到 DNS 客户端的地址。如果服务器正在或曾经未启用认证就对网络开放，' +
      '请在服务器上运行 sudo cairn callers。',
    incomplete: '列表不完整：部分客户端超出容量。可运行 cairn callers --reset 释放空间。',
    silent: (member) => `节点 ${member} 没有响应，它收到的查询未知。`,
    gap: (member, from, to) =>
      `${member ?? '服务器'} 在 ${from} 至 ${to} 期间停机或丢失了查询记录。`,
    added: (at) => `该域名于 ${at} 添加，此前的查询未知。`,
    secondaries: '该区域有辅助服务器，Cairn 看不到由它们应答的查询。',
    onlyLatest: (count) => `仅显示最近的 ${number(count)} 项。`,
    limits: 'Cairn 前面的解析器会隐藏其客户端；已建立的连接不需要再次查询。',
  },
)
