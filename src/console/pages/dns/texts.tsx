import type { ComponentChildren } from 'preact'
import type { DnsExplainResponse } from '../../../api/dns.ts'
import { defineTexts, number, percent, plural } from '../../i18n.ts'

type Locality = NonNullable<DnsExplainResponse['decided']>['area']
/** Says where the records of an answer are. A stored record need not be in a zone. */
type NameKindTexts = Readonly<
  Record<'records' | 'wildcard' | 'redirected', (zone: string | undefined) => string>
>
type LocalityTexts = Readonly<Partial<Record<Locality, (cluster: string) => string>>>

const LOCALITY_EN: LocalityTexts = {
  local: (cluster) =>
    `The client is in cluster ${cluster}, so only instances in that cluster are returned`,
  beyond: (cluster) => `The client is in cluster ${cluster}, which has too few healthy instances`,
  none: (cluster) =>
    `The client is in cluster ${cluster}, and failover to other clusters is disabled`,
}
const LOCALITY_ZH: LocalityTexts = {
  local: (cluster) => `客户端属于集群 ${cluster}，只返回该集群的实例`,
  beyond: (cluster) => `客户端属于集群 ${cluster}，但该集群的健康实例不足`,
  none: (cluster) => `客户端属于集群 ${cluster}，不允许返回其他集群的实例`,
}

const NAME_KINDS_EN: NameKindTexts = {
  records: (zone) =>
    zone ? `The name is in the local zone ${zone}` : 'The name has a record outside all zones',
  wildcard: (zone) =>
    `The name matches a wildcard ${zone ? `in zone ${zone}` : 'outside all zones'}`,
  redirected: (zone) => `A DNAME record in zone ${zone} redirects the name`,
}
const NAME_KINDS_ZH: NameKindTexts = {
  records: (zone) => (zone ? `该域名属于本地区域 ${zone}` : '该域名有一条不属于任何区域的记录'),
  wildcard: (zone) => `由${zone ? `区域 ${zone} ` : '不属于任何区域'}的通配符记录应答`,
  redirected: (zone) => `区域 ${zone} 的 DNAME 记录重定向了该域名`,
}

export const dnsTexts = defineTexts(
  {
    title: 'DNS lookup',
    intro: (namespace: string) =>
      'See what DNS returns to a client, and why. ' +
      `Enter a service in namespace ${namespace}, or any domain name, URL or IP address.`,
    otherNamespace: (actual: string, selected: string) =>
      `This name belongs to namespace ${actual}, not to the selected namespace ${selected}.`,
    alsoHost: (label: string) =>
      `This page shows the service. In DNS records, ${label} means the host:`,
    otherGroups: 'Other groups with a service of this name:',
    name: 'Name',
    type: 'Type',
    clientIp: 'Client IP',
    clientIpHint: 'your IP address',
    submit: 'Query',
    forExample: 'For example:',
    answer: 'Answer',
    from: (rcode: string, server: string) => `${rcode}, from ${server}`,
    noRecords: (name: string, type: string) => `${name} has no ${type} records`,
    isService: 'The name matches a service',
    serviceIs: (service: ComponentChildren, group: string, namespace: string) => (
      <>
        {service} in {group !== 'DEFAULT_GROUP' && `group ${group}, `}namespace {namespace}
      </>
    ),
    eligible: (count: number, all: number) =>
      all === 0
        ? 'The service has no instances'
        : `${number(count)} of ${plural(all, 'instance', 'instances')} eligible for DNS answers`,
    excluded: (count: number) => `${number(count)} excluded; the instance list shows why`,
    isProtected: 'too few instances are healthy, so unhealthy instances are also returned',
    locality: LOCALITY_EN,
    selected: (some: number, all: number) =>
      `${number(some)} of ${number(all)} selected for this answer`,
    allSelected: (all: number) => `All ${number(all)} instances are in the answer`,
    srv: 'SRV records include ports and weights.',
    selectionReasons: {
      asked: 'The queried name sets the number of instances.',
      setting: 'The service settings set the number of instances.',
      only_one: 'Only one instance is eligible.',
      weights_differ:
        'Weights or a traffic split give them unequal shares, so Cairn selects at random by share.',
      same_network: 'Cairn selects one address at random, because this client might sort several.',
      up_to_8: 'Up to 8 addresses are returned, shuffled for each query.',
      cname: 'A name can have only one CNAME, so Cairn selects at random by weight.',
    },
    getsAll: (name: ComponentChildren) => <>Query {name} for all instances</>,
    truncated: 'The response is too large for UDP and is truncated',
    truncatedDetail: 'the client retries over TCP to get the full response',
    cached: (seconds: number) =>
      seconds === 0
        ? 'The answer is not cached (TTL 0)'
        : `The answer can be cached for ${number(seconds)} s`,
    cachedDetail: (seconds: number): string =>
      seconds === 0
        ? 'resolvers see changes immediately, but some programs keep an address for a while'
        : 'clients may not see a change until the cached answer expires',
    hidden: 'You do not have permission to view this service',
    hiddenDetail: (records: number): string =>
      `Clients receive ${plural(records, 'record', 'records')}`,
    nameKinds: NAME_KINDS_EN,
    hidesRecord: 'that zone hides the stored record of this name',
    whyNot: 'Why there is no answer',
    note: 'Note',
    similar: 'A service has a similar name',
    queryTypes: (types: ComponentChildren) => <>. Query:{types}</>,
    noAnswer: (rcode: string) => `The query failed with ${rcode}`,
    noSuchName: (name: string) => `${name} does not exist`,
    isAddress: (ip: string) => `${ip} is an IP address, so this is a reverse lookup`,
    servicesWith: (ip: string) => `Services with ${ip}`,
    alias: (name: string, target: string) => `${name} is an alias of ${target}`,
    isForwarded: (servers: readonly string[]) => `The query is forwarded to ${servers.join(', ')}`,
    route: (suffix: string) =>
      suffix === '.'
        ? 'default upstream servers for names outside the local zones'
        : `forwarding rule for ${suffix}`,
    responded: (server: string) => `${server} responded`,
    took: (ms: number) => `in ${number(ms, 1)} ms`,
    fromCache: (seconds: number) => `${number(seconds)} s ago (cached)`,
    stale: 'stale answer from the cache, because no upstream server responds',
    didYouMean: (name: ComponentChildren) => <>Did you mean {name}?</>,
    didYouMeanIn: (name: ComponentChildren, namespace: string) => (
      <>
        Did you mean {name}? That service is in another namespace, {namespace}.
      </>
    ),
    instanceSelection: 'Instance selection',
    returnedCounts: (some: number, others: number) =>
      `${number(some)} returned, ${number(others)} not returned`,
    instance: 'Instance',
    inAnswer: 'Returned',
    reason: 'Reason',
    yes: 'Yes',
    no: 'No',
    notThisTime: 'Not in this answer',
    onlyFirst: (some: number, all: number) =>
      `Showing ${number(some)} of ${number(all)} instances.`,
  },
  {
    title: 'DNS 查询',
    intro: (namespace) =>
      `查看 DNS 向客户端返回的结果及原因。可输入命名空间 ${namespace} 中的服务名，或任意域名、URL、IP 地址。`,
    otherNamespace: (actual, selected) =>
      `该域名属于命名空间 ${actual}，而不是当前的 ${selected}。`,
    alsoHost: (label) => `此页面显示的是服务。在 DNS 记录中，${label} 指的是主机：`,
    otherGroups: '以下分组也有同名服务：',
    name: '域名',
    type: '类型',
    clientIp: '客户端 IP',
    clientIpHint: '默认为你的 IP',
    submit: '查询',
    forExample: '例如：',
    answer: '解析结果',
    from: (rcode, server) => `${rcode}，来自 ${server}`,
    noRecords: (name, type) => `${name} 没有 ${type} 记录`,
    isService: '该域名对应一个服务',
    serviceIs: (service, group, namespace) => (
      <>
        {service}，{group !== 'DEFAULT_GROUP' && `分组 ${group}，`}命名空间 {namespace}
      </>
    ),
    eligible: (count, all) =>
      all === 0 ? '该服务没有实例' : `可解析实例 ${number(count)}/${number(all)}`,
    excluded: (count) => `已排除 ${number(count)} 个，原因见实例列表`,
    isProtected: '健康实例不足，不健康的实例也会返回',
    locality: LOCALITY_ZH,
    selected: (some, all) => `从 ${number(all)} 个中选出 ${number(some)} 个`,
    allSelected: (all) => `应答包含全部 ${number(all)} 个实例`,
    srv: '带端口和权重',
    selectionReasons: {
      asked: '数量由域名指定',
      setting: '数量由服务设置决定',
      only_one: '只有一个可解析实例',
      weights_differ: '权重或分流使各实例的占比不同，按占比随机选择。',
      same_network: '随机选择一个地址：多个地址可能被此客户端重新排序。',
      up_to_8: '最多 8 个，每次顺序不同。',
      cname: '按权重随机选择，因为一个域名只能有一条 CNAME。',
    },
    getsAll: (name) => <>查询 {name} 可得到全部</>,
    truncated: '应答超出 UDP 大小限制，已截断',
    truncatedDetail: '客户端会改用 TCP 重试，获取完整应答',
    cached: (seconds) =>
      seconds === 0 ? '应答不会被缓存（TTL 为 0）' : `应答最多缓存 ${number(seconds)} 秒`,
    cachedDetail: (seconds) =>
      seconds === 0
        ? '解析器会立即看到变更，但有些程序会将地址缓存一段时间'
        : '在此期间客户端可能看不到变更',
    hidden: '你没有查看此服务的权限',
    hiddenDetail: (records) => `客户端得到 ${number(records)} 条记录`,
    nameKinds: NAME_KINDS_ZH,
    hidesRecord: '该区域遮蔽了此域名已存储的记录',
    whyNot: '没有应答的原因',
    note: '注意',
    similar: '有名称相近的服务',
    queryTypes: (types) => <>。查询：{types}</>,
    noAnswer: (rcode) => `查询失败：${rcode}`,
    noSuchName: (name) => `${name} 不存在`,
    isAddress: (ip) => `${ip} 是 IP 地址，已执行反向解析`,
    servicesWith: (ip) => `使用 ${ip} 的服务`,
    alias: (name, target) => `${name} 是 ${target} 的别名`,
    isForwarded: (servers) => `转发到 ${servers.join('、')}`,
    route: (suffix) =>
      suffix === '.' ? '本地区域之外的域名默认转发' : `匹配 ${suffix} 的转发规则`,
    responded: (server) => `${server} 已应答`,
    took: (ms) => `耗时 ${number(ms, 1)} 毫秒`,
    fromCache: (seconds) => `${number(seconds)} 秒前，来自缓存`,
    stale: '上游服务器无响应，使用已过期的缓存',
    didYouMean: (name) => <>你要找的是 {name} 吗？</>,
    didYouMeanIn: (name, namespace) => (
      <>
        你要找的是 {name} 吗？该服务属于另一个命名空间 {namespace}。
      </>
    ),
    instanceSelection: '实例选择详情',
    returnedCounts: (some, others) => `返回 ${number(some)} 个，未返回 ${number(others)} 个`,
    instance: '实例',
    inAnswer: '是否返回',
    reason: '原因',
    yes: '是',
    no: '否',
    notThisTime: '本次未选中',
    onlyFirst: (some, all) => `仅显示 ${number(some)} 个实例，共 ${number(all)} 个。`,
  },
)

export const zoneTexts = defineTexts(
  {
    zones: 'Zones',
    services: (count: number) => plural(count, 'service', 'services'),
    records: (count: number) => plural(count, 'record', 'records'),
    well: 'Served',
    warn: 'Outdated',
    bad: 'Not served',
    oldServed: (count: number) =>
      `The zone file has ${plural(count, 'error', 'errors')}. ` +
      'The last valid version is still served.',
    notServed: (count: number) =>
      `The zone file has ${plural(count, 'error', 'errors')}, so the zone is not served.`,
  },
  {
    zones: '区域',
    services: (count) => `${number(count)} 个服务`,
    records: (count) => `${number(count)} 条记录`,
    well: '正常',
    warn: '旧版本',
    bad: '未生效',
    oldServed: (count) => `区域文件有 ${number(count)} 处错误，继续使用上一个有效版本。`,
    notServed: (count) => `区域文件有 ${number(count)} 处错误，该区域未生效。`,
  },
)

export const forwardingTexts = defineTexts(
  {
    title: 'Forwarding',
    cached: (share: number) => `Cache hit rate: ${percent(share)}`,
    disabled:
      'Forwarding is disabled. To resolve other names, ' +
      'set dns.forward to your upstream DNS servers.',
    only: (suffixes: readonly string[]) => `for ${suffixes.join(', ')}`,
    failed: (failed: number, all: number) => `${number(failed)} of ${number(all)} failed`,
    states: {
      well: 'Responding',
      unused: 'No answer yet',
      silent: 'Not responding',
      unreachable: 'Unreachable',
      refusing: 'Refusing queries',
      looping: 'Forwarding loop',
    },
    flush: 'Flush cache',
    flushName: 'Domain (empty for all names)',
    flushNote: 'All members drop the domain and the names below it, including stale answers.',
    flushWhileDown:
      'Forwarding is down. Names that now get stale answers will fail until an upstream works.',
    flushed: (count: number) => `Cache flushed. Dropped answers: ${number(count)}`,
    missed: (members: readonly string[]) =>
      `The flush missed ${members.join(', ')}. Repeat it when every member is reachable.`,
  },
  {
    title: 'DNS 转发',
    cached: (share) => `缓存命中率 ${percent(share)}`,
    disabled: '未开启转发。如需解析其他域名，请将 dns.forward 设为上游 DNS 服务器。',
    only: (suffixes) => `用于 ${suffixes.join('、')}`,
    failed: (failed, all) => `${number(all)} 次中失败 ${number(failed)} 次`,
    states: {
      well: '正常',
      unused: '尚无应答',
      silent: '无响应',
      unreachable: '无法连接',
      refusing: '拒绝查询',
      looping: '转发环路',
    },
    flush: '清除缓存',
    flushName: '域名（留空则清除全部）',
    flushNote: '所有节点都会清除该域名及其子域名的缓存，包括过期的结果。',
    flushWhileDown: '上游当前不可用。目前依靠过期缓存解析的域名将解析失败，直到上游恢复。',
    flushed: (count) => `已清除 ${number(count)} 条缓存`,
    missed: (members) => `节点 ${members.join('、')} 未清除。请在所有节点可达后重试。`,
  },
)
