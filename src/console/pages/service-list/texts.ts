import { defineTexts, locale, number, plural } from '../../i18n.ts'

/** The maximum number of service names in a message. Further names are summarized as `+N`. */
const NAMED_MAX = 5

export function listOf(names: readonly string[]): string {
  const rest = names.length - NAMED_MAX
  const listed = [...names.slice(0, NAMED_MAX), ...(rest > 0 ? [`+${number(rest)}`] : [])]
  return new Intl.ListFormat(locale()).format(listed)
}

/** UI strings for bulk actions on services. */
export const bulkTexts = defineTexts(
  {
    select: (name: string) => `Select ${name}`,
    selected: (count: number) => `${plural(count, 'service', 'services')} selected`,
    clearSelection: 'Clear selection',
    actions: {
      drain: 'Drain',
      undrain: 'Return to service',
      off: 'Take offline',
    },
    stillOut: (count: number) =>
      `${plural(count, 'instance stays', 'instances stay')} offline, or drained with a host.`,
    inProgress: {
      drain: 'Draining…',
      undrain: 'Ending drains…',
      off: 'Taking offline…',
      on: 'Bringing online…',
    },
    done: {
      drain: (count: number) => `${plural(count, 'instance is', 'instances are')} draining.`,
      undrain: (count: number) =>
        `${plural(count, 'instance is', 'instances are')} no longer draining.`,
      off: (count: number) => `${plural(count, 'instance is', 'instances are')} offline.`,
      on: (count: number) => `${plural(count, 'instance is', 'instances are')} online.`,
    },
    unchanged: (count: number) => `${plural(count, 'instance', 'instances')} unchanged.`,
    nothingToDo: 'All instances are already in that state.',
  },
  {
    select: (name) => `选择 ${name}`,
    selected: (count) => `已选择 ${number(count)} 个服务`,
    clearSelection: '取消选择',
    actions: { drain: '摘流', undrain: '恢复流量', off: '下线' },
    stillOut: (count) => `${number(count)} 个实例仍处于下线或整机摘流状态。`,
    inProgress: {
      drain: '正在摘流…',
      undrain: '正在取消摘流…',
      off: '正在下线…',
      on: '正在上线…',
    },
    done: {
      drain: (count) => `${number(count)} 个实例正在摘流。`,
      undrain: (count) => `${number(count)} 个实例已取消摘流。`,
      off: (count) => `${number(count)} 个实例已下线。`,
      on: (count) => `${number(count)} 个实例已上线。`,
    },
    unchanged: (count) => `${number(count)} 个实例没有变化。`,
    nothingToDo: '所有实例已处于该状态。',
  },
)

export const servicesTexts = defineTexts(
  {
    title: 'Services',
    downElsewhere: 'Services are down in other namespaces:',
    summary: (
      services: number,
      instances: number,
      { down, degraded }: Record<'down' | 'degraded', number>,
    ) =>
      `${plural(services, 'service', 'services')} with ` +
      plural(instances, 'instance', 'instances') +
      (down + degraded > 0
        ? `. Services down: ${number(down)}, degraded: ${number(degraded)}`
        : ''),
    filter: 'Filter services',
    hint: 'Name, IP or metadata (key=value)',
    states: 'State',
    all: 'All',
    down: 'Down',
    degraded: 'Degraded',
    stopped: 'Out of service',
    draining: 'Draining',
    off: 'Offline',
    empty: 'Empty',
    allGroups: 'All groups',
    group: 'Group',
    service: 'Service',
    health: 'Health',
    nameInDns: 'DNS name',
    clients: 'Subscribers',
    caption: 'Services, with degraded services listed first',
    noneHealthy: 'No healthy instance',
    pending: (count: number) => `${number(count)} pending`,
    unhealthy: (count: number) => `${number(count)} unhealthy`,
    noInstances: 'no instances',
    shown: (some: number, all: number) => `${number(some)} of ${number(all)}`,
    shortcuts: 'Press {next} {previous} to move, {select} to select, {open} to open.',
    noMatches: 'No matching services.',
    clear: 'Clear filter',
    none: 'No services in this namespace yet. To register one, run:',
    more: (count: number) =>
      `Only the first ${number(count)} are listed. Filter by name or group to find others.`,
  },
  {
    title: '服务管理',
    downElsewhere: '其他命名空间中有服务故障：',
    summary: (services, instances, { down, degraded }) =>
      `${number(services)} 个服务，${number(instances)} 个实例` +
      (down + degraded > 0 ? `；${number(down)} 个服务故障，${number(degraded)} 个降级` : ''),
    filter: '筛选服务',
    hint: '服务名、IP 或元数据，例如 version=2.14',
    states: '状态',
    all: '全部',
    down: '故障',
    degraded: '降级',
    stopped: '已停止服务',
    draining: '摘流中',
    off: '已下线',
    empty: '空服务',
    allGroups: '全部分组',
    group: '分组',
    service: '服务名',
    health: '健康状态',
    nameInDns: '域名',
    clients: '订阅者',
    caption: '服务列表，异常的在前',
    noneHealthy: '没有健康实例',
    pending: (count) => `${number(count)} 个待检查`,
    unhealthy: (count) => `${number(count)} 个不健康`,
    noInstances: '没有实例',
    shown: (some, all) => `${number(some)} / ${number(all)}`,
    shortcuts: '按 {next} {previous} 移动，{select} 选择，{open} 打开。',
    noMatches: '没有符合条件的服务。',
    clear: '清除筛选',
    none: '此命名空间暂无服务。可运行以下命令注册：',
    more: (count) => `仅显示前 ${number(count)} 个，请按服务名或分组筛选。`,
  },
)
