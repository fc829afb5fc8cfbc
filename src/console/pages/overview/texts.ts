import { denialTexts } from '../../components/denial-texts.ts'
import { describeReasons } from '../../components/status-texts.ts'
import { clockTime, defineTexts, locale, number, plural } from '../../i18n.ts'
import type { ProblemJson as Problem } from '../../../api/overview.ts'

type Code = 'no_instance' | 'no_healthy' | 'degraded' | 'starting' | 'unhealthy' | 'all_drained'

/** A row of the overview that describes a service. */
export type ServiceProblem = Problem & { readonly code: Code }

export function isServiceProblem(problem: Problem): problem is ServiceProblem {
  return Object.hasOwn(PROBLEMS_EN, problem.code)
}

/** The UI strings that describe one kind of problem. */
interface ProblemTexts {
  /** Returns the description of the problem, in which `{name}` stands for the service. */
  readonly summary: (problem: Problem) => string
  readonly detail: (problem: Problem) => string
}

/** Joins names as `a, b and c`. */
const all = (names: readonly string[]): string => new Intl.ListFormat(locale()).format(names)

const instanceCount = (count: number): string => plural(count, 'instance', 'instances')

const timeOf = (minutes: number): string => (minutes < 60 ? `${minutes} minutes` : 'hour')
const timeZh = (minutes: number): string => (minutes < 60 ? `${minutes} 分钟` : '1 小时')

type DnsAnswerTexts = Readonly<Record<NonNullable<Problem['dnsAnswer']>, string>>

const DNS_ANSWERS_EN: DnsAnswerTexts = {
  healthy: 'DNS returns the healthy instances.',
  fail_open: 'DNS still returns unhealthy instances as a fallback.',
  empty: 'DNS returns no addresses.',
}

const DNS_ANSWERS_ZH: DnsAnswerTexts = {
  healthy: 'DNS 返回健康实例。',
  fail_open: 'DNS 兜底返回不健康实例。',
  empty: 'DNS 没有可返回的地址。',
}

/** Returns a problem's reasons and `stop`, or '' if the summary already gives the only reason. */
function reasonsOf(problem: Problem, stop: string): string {
  const [first, second] = problem.reasons ?? []
  const isPlain = first === 'all_unhealthy' || first === 'some_unhealthy' || first === undefined
  const isObvious = isPlain && second === undefined && problem.extraName === undefined
  return isObvious ? '' : describeReasons(problem) + stop
}

/** Names an extra name as the subject, because the service's own name may still resolve. */
const subjectEn = ({ extraName }: Problem): string =>
  extraName === undefined ? '{name}' : `The name ${extraName} of {name}`
const subjectZh = ({ extraName }: Problem): string =>
  extraName === undefined ? '{name}' : `{name} 的域名 ${extraName}`

const isInDemand = ({ reasons }: Problem): boolean => reasons?.[0] === 'in_demand'

const hasFailedCheck = ({ failing = [] }: Problem): boolean =>
  failing.some(({ error }) => error !== undefined)

const PROBLEMS_EN: Readonly<Record<Code, ProblemTexts>> = {
  no_instance: {
    summary: (problem) => {
      if (isInDemand(problem)) return '{name} has no instances, but clients still use it'
      const { since, refused } = problem
      const cause =
        refused === undefined ? 'after a heartbeat timeout' : 'because heartbeats were rejected'
      const time = clockTime(since ?? '')
      return `{name} has been down since ${time}: it lost its last instance ${cause}`
    },
    detail: ({ instance, refused }) =>
      `The instance was ${instance}` +
      `${refused === undefined ? '' : ` (${denialTexts().reasons[refused]})`}. ` +
      'DNS returns no addresses.',
  },
  no_healthy: {
    summary: (problem) =>
      reasonsOf(problem, '') === ''
        ? '{name} has no healthy instance'
        : `${subjectEn(problem)} is down`,
    detail: (problem) => reasonsOf(problem, '. ') + DNS_ANSWERS_EN[problem.dnsAnswer ?? 'empty'],
  },
  degraded: {
    summary: (problem) => `${subjectEn(problem)} is degraded`,
    detail: (problem) => reasonsOf(problem, '.'),
  },
  starting: {
    summary: (problem) =>
      hasFailedCheck(problem)
        ? '{name} fails its first health checks'
        : '{name} is waiting for its first health check',
    detail: () => 'DNS returns no addresses yet.',
  },
  unhealthy: {
    summary: ({ count, of, pending }) =>
      `{name} has ${number(count)} of ${instanceCount(of)} ` +
      (pending === count ? 'pending' : 'unhealthy'),
    detail: (problem) => reasonsOf(problem, '. ') + DNS_ANSWERS_EN[problem.dnsAnswer ?? 'healthy'],
  },
  all_drained: {
    summary: ({ of }) => `{name} has ${instanceCount(of)}, all drained or offline`,
    detail: () => 'DNS returns no addresses.',
  },
}

const PROBLEMS_ZH: Readonly<Record<Code, ProblemTexts>> = {
  no_instance: {
    summary: (problem) => {
      if (isInDemand(problem)) return '{name} 没有实例，但仍有客户端在使用'
      const cause = problem.refused === undefined ? '超时' : '被拒绝'
      return `{name} 自 ${clockTime(problem.since ?? '')} 起故障：因心跳${cause}失去了最后一个实例`
    },
    detail: ({ instance, refused }) =>
      `该实例是 ${instance}${refused === undefined ? '' : `：${denialTexts().reasons[refused]}`}。` +
      'DNS 没有可返回的地址。',
  },
  no_healthy: {
    summary: (problem) =>
      reasonsOf(problem, '') === '' ? '{name} 没有健康实例' : `${subjectZh(problem)} 故障`,
    detail: (problem) => reasonsOf(problem, '。') + DNS_ANSWERS_ZH[problem.dnsAnswer ?? 'empty'],
  },
  degraded: {
    summary: (problem) => `${subjectZh(problem)} 已降级`,
    detail: (problem) => reasonsOf(problem, '。'),
  },
  starting: {
    summary: (problem) =>
      hasFailedCheck(problem) ? '{name} 未通过首次健康检查' : '{name} 正在等待首次健康检查',
    detail: () => 'DNS 暂无可返回的地址。',
  },
  unhealthy: {
    summary: ({ count, of, pending }) =>
      `{name} ${number(of)} 个实例中有 ${number(count)} 个${pending === count ? '待检查' : '不健康'}`,
    detail: (problem) => reasonsOf(problem, '。') + DNS_ANSWERS_ZH[problem.dnsAnswer ?? 'healthy'],
  },
  all_drained: {
    summary: ({ of }) => `{name} 全部 ${number(of)} 个实例已摘流或下线`,
    detail: () => 'DNS 不返回任何实例。',
  },
}

export const overviewTexts = defineTexts(
  {
    allHealthy: 'Everything is healthy',
    writesFail: 'The cluster rejects writes',
    inAllNamespaces: (summary: string) => `All namespaces: ${summary}`,
    partialUntil: (time: string) => `A member started at ${time}. Its earlier queries are missing.`,
    degraded: (count: number) =>
      count === 1 ? 'One service is degraded' : `${number(count)} services are degraded`,
    stopped: (count: number) =>
      count === 1 ? 'One service takes no traffic' : `${number(count)} services take no traffic`,
    down: (count: number) =>
      count === 1 ? 'One service is down' : `${number(count)} services are down`,
    needsAttention: 'Needs attention',
    since: (time: string) => `Since ${time}.`,
    details: 'Details',
    seeAll: 'Show all',
    firstOnly: (count: number) => `Only the first ${number(count)} issues are listed.`,
    problems: PROBLEMS_EN,
    perSecond: 'DNS queries per second',
    ofTime: (minutes: number, isCluster: boolean): string =>
      `last ${timeOf(minutes)}${isCluster ? ', all members' : ''}`,
    inTime: (minutes: number): string => `in the last ${timeOf(minutes)}`,
    queryRate: 'Queries per second',
    peak: (count: number) => `Peak: ${number(count, count < 10 ? 1 : 0)}`,
    failed: 'Failed queries',
    responseTime: 'Response time',
    p99: 'p99',
    noQueries: (time: string) => `no queries ${time}`,
    delay: 'DNS update delay',
    noChanges: (time: string) => `no changes ${time}`,
    without: (members: readonly string[]) =>
      `Excludes unreachable ${members.length === 1 ? 'member' : 'members'} ${all(members)}.`,
    members: 'Members',
    chartLabel: (min: number, max: number, now: number) =>
      `Between ${number(min)} and ${number(max)} queries per second, currently ${number(now)}`,
    time: 'Time',
    topQueries: 'Top queries',
    queryRateUnit: 'queries per second',
    unreliableTopQueries:
      'Too many different names are queried, so busier ones may be missing. Use the query log.',
    noTopQueries: 'No queries in the last two minutes for names that you can view.',
    none: 'No services registered yet',
    noneHint: 'Services appear here as soon as they register.',
    connect: 'Connect to this server',
    createInConsole: 'Or create a service in the console.',
    ways: {
      spring: [
        'Spring Cloud, Dubbo and other Nacos clients',
        'Use this server as the Nacos address.',
      ],
      register: ['Any other program', 'The instance stays registered until you stop the command.'],
      apply: [
        'Databases and fixed addresses',
        'Declare services and their health checks in a file.',
      ],
      migrate: [
        'An existing Nacos server',
        'Copy its namespaces, configs and persistent instances.',
      ],
      dns: ['DNS clients', 'Every registered service resolves by name.'],
    },
  },
  {
    allHealthy: '一切正常',
    writesFail: '集群拒绝写入',
    inAllNamespaces: (summary) => `全部命名空间：${summary}`,
    partialUntil: (time) => `有节点于 ${time} 启动，不含其此前的查询。`,
    degraded: (count) => `有 ${number(count)} 个服务降级`,
    stopped: (count) => `有 ${number(count)} 个服务未接收流量`,
    down: (count) => `有 ${number(count)} 个服务故障`,
    needsAttention: '待处理问题',
    since: (time) => `${time} 起。`,
    details: '查看详情',
    seeAll: '查看全部',
    firstOnly: (count) => `仅列出前 ${number(count)} 项。`,
    problems: PROBLEMS_ZH,
    perSecond: 'DNS 每秒查询数',
    ofTime: (minutes, isCluster) => `最近 ${timeZh(minutes)}${isCluster ? '，全部节点' : ''}`,
    inTime: (minutes) => `最近 ${timeZh(minutes)}`,
    queryRate: '每秒查询数',
    peak: (count) => `峰值 ${number(count, count < 10 ? 1 : 0)}`,
    failed: '失败查询数',
    responseTime: '响应时间',
    p99: 'P99',
    noQueries: (time) => `${time}没有查询`,
    delay: '变更生效耗时',
    noChanges: (time) => `${time}没有变更`,
    without: (members) => `不含失联节点 ${all(members)}。`,
    members: '节点',
    chartLabel: (min, max, now) =>
      `每秒查询 ${number(min)} 到 ${number(max)} 次，当前 ${number(now)} 次`,
    time: '时间',
    topQueries: '热门查询',
    queryRateUnit: '每秒查询数',
    unreliableTopQueries: '查询的域名过多，列表可能遗漏查询量更大的域名。请使用查询日志。',
    noTopQueries: '最近两分钟内，你有权查看的域名没有收到查询。',
    none: '还没有注册任何服务',
    noneHint: '服务注册后会立即显示在这里。',
    connect: '接入此服务器',
    createInConsole: '也可以在控制台创建服务。',
    ways: {
      spring: ['Spring Cloud、Dubbo 等 Nacos 客户端', '将 Nacos 地址改为此服务器。'],
      register: ['其他程序', '命令停止后实例自动注销。'],
      apply: ['数据库和固定地址', '在文件中声明服务及其健康检查。'],
      migrate: ['现有的 Nacos 服务器', '导入其命名空间、配置和持久化实例。'],
      dns: ['DNS 客户端', '每个已注册的服务都可以通过域名解析。'],
    },
  },
)
