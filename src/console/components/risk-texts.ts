import type { Risk, TriedInstanceJson } from '../../api/risks.ts'
import { defineTexts, number } from '../i18n.ts'

/** The times of a name's use, as text. */
interface UseTimes {
  /** When and by whom the name was last looked up. */
  readonly lastLookup: string
  /** Since when its clients are counted. Empty if that is unknown. */
  readonly since: string
}

type Sentences = Readonly<Record<Risk['kind'], (risk: Risk, times: UseTimes) => string>>

type TrialSentences = Readonly<
  Record<TriedInstanceJson['outcome'], (address: string, cause: string) => string>
>

/** Lists the subscribers that the server has named, and says how many there are if it has more. */
function listSubscribers({ subscribers = [], clients = 0 }: Risk): string {
  const rest = clients - subscribers.length
  return subscribers.join(', ') + (rest > 0 ? ` and ${number(rest)} more` : '')
}

function listSubscribersInChinese({ subscribers = [], clients = 0 }: Risk): string {
  return subscribers.join('、') + (clients > subscribers.length ? ` 等 ${number(clients)} 个` : '')
}

const ENGLISH: Sentences = {
  no_healthy_instance: ({ name, target }) =>
    `${target ? `${name}, an alias of ${target},` : name} would have no healthy instance.`,
  no_address: ({ name, site }) =>
    `${name} would have no address${site ? ` for clients in ${site}` : ''}. ` +
    'It now returns unhealthy instances, which may work if only their check is wrong.',
  below_min_healthy: ({ name, healthy, required }) =>
    `${name} requires ${required} healthy instances in traffic, and would have ${healthy}.`,
  part_unserved: ({ name }) => `${name} would have no healthy instance.`,
  subscriber_unserved: (risk) =>
    `${risk.name} would have no healthy instance in the cluster ${risk.clusters?.join(', ')}. ` +
    `These Nacos clients subscribe to only that: ${listSubscribers(risk)}.`,
  empty_share: ({ name, selector, percent }) =>
    `The ${percent}% of ${name} for ${selector === '*' ? 'the rest' : selector} ` +
    'would have no healthy instance.',
  site_unserved: ({ name, site }) =>
    `Clients in ${site} would get no healthy instance for ${name}.`,
  site_on_canary: ({ name, site }) => `Clients in ${site} would get only the canary for ${name}.`,
  alias_without_target: ({ name, target }) =>
    `${name} is an alias${target ? ` of ${target}` : ''}, and would not resolve.`,
  alias_loop: ({ name }) => `${name} would lead into a loop of aliases.`,
  hides_answer: ({ name, target = 'the upstream servers', types = [] }) =>
    `${name} would hide the answer of ${target}` +
    (types.length > 0 ? `, and lose ${types.join(', ')}.` : '.'),
  hides_domain: ({ name, target }) =>
    `The zone ${name} would hide names of ${target ?? 'the upstream servers'}.`,
  delegation_unresolved: ({ name }) =>
    `${name} would be delegated without a forwarding rule, so hosts could not resolve it.`,
  name_in_use: ({ name, types, clients, callingServices = [], unlistedServices }, times) =>
    `${name} is in use, and would ${types ? `lose ${types.join(', ')}` : 'disappear'}. ` +
    (clients
      ? `Clients${times.since && ` since ${times.since}`}: ${number(clients)}. `
      : 'Its clients are unknown, as after a restart. ') +
    (callingServices.length > 0
      ? `Services on them include ${callingServices.join(', ')}` +
        (unlistedServices ? ` and at least ${number(unlistedServices)} more. ` : '. ')
      : '') +
    `Last lookup: ${times.lastLookup}.`,
  has_subscribers: (risk) =>
    `${risk.name} would be deleted while Nacos clients subscribe to it` +
    (risk.subscribers?.length ? `: ${listSubscribers(risk)}.` : '.'),
  address_lost: ({ name, site, types = [] }) =>
    `Clients${site ? ` in ${site}` : ''} would no longer get ` +
    `${types.join(' or ')} records for ${name}.`,
  target_hidden: ({ name, target = 'a service' }) =>
    `${name} would lead to ${target}, which a view hides from some of its clients.`,
  zero_share_lifted: ({ name, selector }) =>
    `The split of ${name} gives 0% to ${selector === '*' ? 'the rest' : selector}, ` +
    'which would get traffic again.',
  secondaries_unserved: ({ name, target }) =>
    target
      ? `Secondaries of ${target} would lose the names of ${name}.`
      : `Secondaries would have no address for ${name}, because they get no ALIAS.`,
  primary_removed: ({ name }) =>
    `${name} would lose its recorded primary. ` +
    'First switch the database over, or make another server the primary.',
  writes_to_replica: ({ name }) =>
    `${name} is meant for the primary, and would send writes to other servers. ` +
    'Keep the route or check that selects the primary, or remove the replicas.',
  check_target_shared: ({ name, instance, checkTarget }) =>
    `${name} would give traffic to ${instance}, but another instance can pass its check at ` +
    `${checkTarget}. Give each instance its own port in the metadata health.port.`,
  cluster_excluded: ({ name, clusters = [], subscribers = [] }) =>
    `The routing of ${name} would leave out the cluster ${clusters.join(', ')}. If a subscriber ` +
    `such as ${subscribers.join(', ')} asks only for that cluster, set nacos_routing = false.`,
}

const CHINESE: Sentences = {
  no_healthy_instance: ({ name, target }) =>
    `${name}${target ? `（${target} 的别名）` : ' '}将没有健康实例。`,
  no_address: ({ name, site }) =>
    `${site ? `${site} 的客户端将解析不到 ${name} 的` : `${name} 将没有`}任何地址。` +
    '它目前返回不健康的实例；如果只是检查配置有误，这些实例仍可正常服务。',
  below_min_healthy: ({ name, healthy, required }) =>
    `${name} 要求至少 ${required} 个健康实例接收流量，变更后将只有 ${healthy} 个。`,
  part_unserved: ({ name }) => `${name} 将没有健康实例。`,
  subscriber_unserved: (risk) =>
    `${risk.name} 在集群 ${risk.clusters?.join('、')} 中将没有健康实例。` +
    `以下 Nacos 客户端只订阅该集群：${listSubscribersInChinese(risk)}。`,
  empty_share: ({ name, selector, percent }) =>
    `${name} 分给 ${selector === '*' ? '其余实例' : selector} 的 ${percent}% 将没有健康实例。`,
  site_unserved: ({ name, site }) => `${site} 的客户端将解析不到 ${name} 的健康实例。`,
  site_on_canary: ({ name, site }) => `${site} 的客户端将只能解析到 ${name} 的灰度版本。`,
  alias_without_target: ({ name, target }) =>
    `${name} 是${target ? ` ${target} 的` : ''}别名，将无法解析。`,
  alias_loop: ({ name }) => `${name} 将进入别名循环。`,
  hides_answer: ({ name, target = '上游服务器', types = [] }) =>
    `${name} 将遮蔽 ${target} 的应答${types.length > 0 ? `，并失去 ${types.join('、')}` : ''}。`,
  hides_domain: ({ name, target }) => `区域 ${name} 将遮蔽 ${target ?? '上游服务器'} 的域名。`,
  delegation_unresolved: ({ name }) => `${name} 将被委派但没有转发规则，主机将无法解析。`,
  name_in_use: ({ name, types, clients, callingServices = [], unlistedServices }, times) =>
    `${name} 仍在使用，将${types ? `失去 ${types.join('、')}` : '被删除'}。` +
    (clients
      ? `${times.since && `${times.since} 以来的`}客户端：${number(clients)} 个。`
      : '客户端未知（例如重启之后）。') +
    (callingServices.length > 0
      ? `其上运行的服务包括 ${callingServices.join('、')}` +
        (unlistedServices ? `，另有至少 ${number(unlistedServices)} 个。` : '。')
      : '') +
    `最近查询：${times.lastLookup}。`,
  has_subscribers: (risk) =>
    `${risk.name} 将被删除，但仍有 Nacos 客户端订阅` +
    (risk.subscribers?.length ? `：${listSubscribersInChinese(risk)}。` : '。'),
  address_lost: ({ name, site, types = [] }) =>
    `${site ? `${site} 的` : ''}客户端将解析不到 ${name} 的 ${types.join('、')} 记录。`,
  target_hidden: ({ name, target }) =>
    `${name} 将指向${target ? ` ${target}` : '一个服务'}，而视图对它的部分客户端隐藏了该服务。`,
  zero_share_lifted: ({ name, selector }) =>
    `${name} 的分流给 ${selector === '*' ? '其余实例' : selector} 的比例是 0%，` +
    '这些实例将重新获得流量。',
  secondaries_unserved: ({ name, target }) =>
    target
      ? `${target} 的辅助服务器将失去 ${name} 下的域名。`
      : `辅助服务器收不到 ALIAS，因此将没有 ${name} 的地址。`,
  primary_removed: ({ name }) =>
    `${name} 将失去已记录的主库。请先完成主从切换，或将另一台服务器设为主库。`,
  writes_to_replica: ({ name }) =>
    `${name} 用于指向主库，变更后写请求会发往其他服务器。` +
    '请保留用于选出主库的路由或检查，或移除从库。',
  check_target_shared: ({ name, instance, checkTarget }) =>
    `${name} 将把流量分给 ${instance}，但它在 ${checkTarget} 上的健康检查可能由另一个实例通过。` +
    '请在元数据 health.port 中为每个实例指定各自的检查端口。',
  cluster_excluded: ({ name, clusters = [], subscribers = [] }) =>
    `${name} 的路由将排除集群 ${clusters.join('、')}。` +
    `如果订阅者（如 ${subscribers.join('、')}）只请求该集群，请设置 nacos_routing = false。`,
}

const ENGLISH_TRIALS: TrialSentences = {
  failed: (address, cause) => `${address} fails the new check: ${cause}.`,
  passing: (address) => `${address} has not passed the new check often enough yet.`,
  passed: (address) => `${address} has passed the new check, but is not healthy yet.`,
  unchecked: (address) => `${address} is unhealthy, and the new check cannot run on it.`,
  untried: (address) => `${address} has no result yet.`,
}

const CHINESE_TRIALS: TrialSentences = {
  failed: (address, cause) => `${address} 未通过新的检查：${cause}。`,
  passing: (address) => `${address} 连续通过新检查的次数还不够。`,
  passed: (address) => `${address} 已通过新的检查，但尚未恢复健康。`,
  unchecked: (address) => `${address} 不健康，且无法对其执行新的检查。`,
  untried: (address) => `${address} 还没有检查结果。`,
}

export const riskTexts = defineTexts(
  {
    title: 'This change has risks',
    proceed: 'Continue anyway',
    kinds: ENGLISH,
    failedReceivers: (addresses: readonly string[]) =>
      `These instances have just failed a check: ${addresses.join(', ')}.`,
    more: (count: number) => `Further risks: ${number(count)}.`,
    unobserved: (count: number) =>
      `Names whose use in the last 24 hours is unknown: ${number(count)}.`,
    unchecked: (count: number) =>
      `Names that were not compared with the upstream servers: ${number(count)}.`,
    checking: 'Checking what this change would break…',
    checkingTitle: 'Waiting for the preview',
    failed: 'Cairn could not work out what this change would break.',
    noAnswer: 'The server has not answered in time.',
    unknownTitle: 'The risks of this change are unknown',
    proceedUnchecked: 'Continue without a preview',
    refused: 'Cairn has refused the change. To make it anyway, accept these risks.',
    acceptsAll:
      'If you continue, you accept every risk of this change, also those not listed here.',
    trying: 'Trying the new check',
    tryingDetail: (seconds: number) =>
      'Cairn saves the check once the healthy instances have passed it, and waits up to ' +
      `${seconds} s for that. Cancel to keep the current check.`,
    notReady: 'The new check has not passed',
    notReadyDetail:
      'Cairn has kept the current check. ' +
      'If you save anyway, the instances that fail become unhealthy.',
    saveAnyway: 'Save anyway',
    trials: ENGLISH_TRIALS,
    emptyGroup: (name: string, selector: string) =>
      `${name} has no ready instance with ${selector}.`,
    moreTrials: (count: number) => `Further instances: ${number(count)}.`,
  },
  {
    title: '此变更存在风险',
    proceed: '仍然继续',
    kinds: CHINESE,
    failedReceivers: (addresses) => `以下实例刚刚未通过检查：${addresses.join('、')}。`,
    more: (count) => `另有 ${number(count)} 项风险。`,
    unobserved: (count) => `有 ${number(count)} 个域名在过去 24 小时内的使用情况未知。`,
    unchecked: (count) => `有 ${number(count)} 个域名未与上游服务器比对。`,
    checking: '正在检查此变更的影响…',
    checkingTitle: '正在等待预览',
    failed: 'Cairn 无法判断此变更的影响。',
    noAnswer: '服务器未及时响应。',
    unknownTitle: '此变更的风险未知',
    proceedUnchecked: '不经预览继续',
    refused: 'Cairn 已拒绝此变更。如仍要执行，请接受以下风险。',
    acceptsAll: '继续即表示接受此变更的全部风险，包括未在此列出的风险。',
    trying: '正在试运行新的检查',
    tryingDetail: (seconds) =>
      `健康实例通过新的检查后，Cairn 才会保存，最多等待 ${seconds} 秒。取消则保留当前的检查。`,
    notReady: '新的检查未通过',
    notReadyDetail: 'Cairn 保留了当前的检查。如果仍然保存，未通过的实例将变为不健康。',
    saveAnyway: '仍然保存',
    trials: CHINESE_TRIALS,
    emptyGroup: (name, selector) => `${name} 没有符合 ${selector} 的就绪实例。`,
    moreTrials: (count) => `另有 ${number(count)} 个实例。`,
  },
)
