import type { ChangeJson } from '../../api/history.ts'
import { defineTexts } from '../i18n.ts'
import { statusTexts } from './status-texts.ts'

type FieldEdit = NonNullable<ChangeJson['edits']>[number]

interface EditTexts {
  /** Labels for a field's name, or for its first part. */
  readonly fields: ReadonlyMap<string, string>
  readonly cluster: (name: string, field: string) => string
  readonly statuses: ReadonlyMap<string, string>
  /** Words the start, the replacement or the end of a gray release. Absent versions are ''. */
  readonly gray: (clients: string, before: string, after: string) => string
  /** Words the end of a gray release whose content has become the formal release. */
  readonly promoted: (clients: string, version: string) => string
  readonly grayTag: (tag: string) => string
  readonly none: string
  readonly changed: (field: string) => string
  readonly more: (count: string) => string
  readonly separator: string
}

const editTexts = defineTexts<EditTexts>(
  {
    fields: new Map([
      ['protectThreshold', 'protect threshold'],
      ['check', 'health check'],
      ['check.timeoutMs', 'check timeout'],
      ['check.intervalMs', 'check interval'],
      ['check.maxLagMs', 'maximum replica lag'],
      ['metadata.dns.split', 'traffic split'],
      ['metadata.dns.route', 'route'],
      ['metadata.dns.ttl', 'TTL'],
      ['roles', 'database roles'],
      ['gray', 'gray release'],
      ['app', 'application'],
      ['labels', 'tags'],
    ]),
    cluster: (name, field) => `${field} in cluster ${name}`,
    statuses: new Map([['ok', 'healthy']]),
    gray(clients, before, after) {
      if (after === '') return `gray release of version ${before} stopped for ${clients}`
      const started = `gray release of version ${after} started for ${clients}`
      return before === '' ? started : `${started} in place of version ${before}`
    },
    promoted: (clients, version) => `ends the gray release of version ${version} for ${clients}`,
    grayTag: (tag) => `the label ${tag}`,
    none: 'none',
    changed: (field) => `${field} changed`,
    more: (count) => `${count} more`,
    separator: ', ',
  },
  {
    fields: new Map([
      ['weight', '权重'],
      ['metadata', '元数据'],
      ['protectThreshold', '保护阈值'],
      ['check', '健康检查'],
      ['check.timeoutMs', '检查超时'],
      ['check.intervalMs', '检查间隔'],
      ['check.maxLagMs', '从库最大延迟'],
      ['metadata.dns.split', '流量分配'],
      ['metadata.dns.route', '路由'],
      ['metadata.dns.ttl', 'TTL'],
      ['role', '角色'],
      ['drain', '摘流'],
      ['status', '状态'],
      ['roles', '主从角色'],
      ['gray', '灰度发布'],
      ['format', '格式'],
      ['description', '描述'],
      ['app', '归属应用'],
      ['labels', '标签'],
      ['use', '用途'],
      ['effect', '影响'],
      ['primary', '主库'],
      ['owners', '所有者'],
      ['selector', '选择器'],
      ['overrides', '覆盖设置'],
    ]),
    cluster: (name, field) => `集群 ${name} 的${field}`,
    statuses: new Map([
      ['ok', '正常'],
      ['degraded', '降级'],
      ['down', '故障'],
      ['stopped', '已停止'],
      ['host', '主机'],
      ['instance', '实例'],
      ['and', '和'],
    ]),
    gray(clients, before, after) {
      if (after === '') return `已停止对 ${clients} 灰度版本 ${before}`
      const started = `已开始对 ${clients} 灰度版本 ${after}`
      return before === '' ? started : `${started}（替换版本 ${before}）`
    },
    promoted: (clients, version) => `结束对 ${clients} 灰度版本 ${version}`,
    grayTag: (tag) => `标签 ${tag}`,
    none: '无',
    changed: (field) => `${field}有变化`,
    more: (count) => `另有 ${count} 项`,
    separator: '，',
  },
)

/**
 * Describes the changed fields of an update, such as `weight 2 → 5`. `isPublication` is set if they
 * belong to a config's new formal release.
 */
export function describeEdits(edits: readonly FieldEdit[], isPublication: boolean = false): string {
  const texts = editTexts()
  const gray: EditTexts['gray'] = (clients, before, after) =>
    isPublication && after === ''
      ? texts.promoted(clients, before)
      : texts.gray(clients, before, after)
  const describe = ({ field, from, to }: FieldEdit): string => {
    if (field === 'more') return texts.more(to)
    const [, kind, clients = ''] = /^gray\.(ip|tag)\.(.*)$/s.exec(field) ?? []
    if (kind === 'tag') return gray(texts.grayTag(clients), from, to)
    if (kind === 'ip') return gray(clients.replaceAll(',', ', '), from, to)
    if (from === '' && to === '') return texts.changed(labelOf(field))
    if (/^(?:status|drain)\b/.test(field))
      return `${labelOf(field)} ${statusOf(from)} → ${statusOf(to)}`
    return `${labelOf(field)} ${formatValue(field, from)} → ${formatValue(field, to)}`
  }
  return edits.map(describe).join(texts.separator)
}

function formatValue(field: string, value: string): string {
  if (value === '') return editTexts().none
  return /\bcheck\.\w+Ms$/.test(field) ? `${Number(value) / 1_000} s` : value
}

/** Translates a name's status as the server records it, such as `down (no_primary)`. */
function statusOf(text: string): string {
  const { none, statuses } = editTexts()
  const translations = new Map([...statuses, ...Object.entries(statusTexts().reasons)])
  return text.replaceAll(/\w+/g, (word) => translations.get(word) ?? word) || none
}

function labelOf(field: string): string {
  const texts = editTexts()
  const [, cluster, inner = ''] = /^clusters\.(.+?)\.((?:check|metadata)\b.*)$/s.exec(field) ?? []
  if (cluster !== undefined) return texts.cluster(cluster, labelOf(inner))
  const [first = '', ...rest] = field.split('.')
  return texts.fields.get(field) ?? `${texts.fields.get(first) ?? first} ${rest.join('.')}`.trim()
}
