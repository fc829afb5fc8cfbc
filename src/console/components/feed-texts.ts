import type { ChangeJson } from '../../api/history.ts'
import { defineTexts, number } from '../i18n.ts'

type ChangeKind = ChangeJson['what']
type Formatter = (count: number, address: string | null) => string

/**
 * Returns an English formatter for texts such as `10.0.0.7:8080 registered` and
 * `4 instances registered`.
 */
function en(phrase: string, plural = phrase): Formatter {
  return (count, address) =>
    count === 1 ? `${address ?? 'instance'} ${phrase}` : `${number(count)} instances ${plural}`
}

function zh(phrase: string): Formatter {
  return (count, address) =>
    count === 1 ? `${address ?? ''} ${phrase}`.trim() : `${number(count)} 个实例${phrase}`
}

/** Descriptions of instance changes, without the service name. */
export const instanceTexts = defineTexts<Readonly<Record<ChangeKind, Formatter>>>(
  {
    joined: en('registered'),
    left: en('deregistered'),
    removed: en('removed after heartbeat timeout'),
    unhealthy: en('became unhealthy'),
    healthy: en('became healthy'),
    draining: en('drained'),
    undrained: en('is no longer drained', 'are no longer drained'),
    off: en('taken offline'),
    on: en('brought online'),
    changed: en('updated'),
    published: en('updated'),
    deleted: en('removed'),
    up: en('is up', 'are up'),
    silent: en('is unreachable', 'are unreachable'),
    reverted: (count, address) =>
      count === 1
        ? `the override of ${address ?? 'an instance'} expired`
        : `the overrides of ${number(count)} instances expired`,
  },
  {
    joined: zh('已注册'),
    left: zh('已注销'),
    removed: zh('心跳超时，已移除'),
    unhealthy: zh('变为不健康'),
    healthy: zh('变为健康'),
    draining: zh('已摘流'),
    undrained: zh('已取消摘流'),
    off: zh('已下线'),
    on: zh('已上线'),
    changed: zh('已修改'),
    published: zh('已修改'),
    deleted: zh('已移除'),
    up: zh('在线'),
    silent: zh('失联'),
    reverted: zh('覆盖设置已到期'),
  },
)

/** Descriptions of changes to a whole service, config or member. */
export const subjectTexts = defineTexts<Readonly<Record<ChangeKind, string>>>(
  {
    joined: 'created',
    left: 'removed',
    removed: 'removed',
    unhealthy: 'became unhealthy',
    healthy: 'became healthy',
    draining: 'drained',
    undrained: 'is no longer drained',
    off: 'taken offline',
    on: 'brought online',
    changed: 'updated',
    published: 'published',
    deleted: 'deleted',
    up: 'is up',
    silent: 'is unreachable',
    reverted: 'override expired',
  },
  {
    joined: '已创建',
    left: '已移除',
    removed: '已移除',
    unhealthy: '变为不健康',
    healthy: '变为健康',
    draining: '已摘流',
    undrained: '已取消摘流',
    off: '已下线',
    on: '已上线',
    changed: '已修改',
    published: '已发布',
    deleted: '已删除',
    up: '在线',
    silent: '失联',
    reverted: '覆盖设置已到期',
  },
)

export const feedTexts = defineTexts(
  {
    recent: 'Recent changes',
    recentIn: (namespace: string) => `Recent changes in ${namespace}`,
    by: (author: string) => `by ${author}`,
    withEdits: (event: string, edits: string) => `${event}: ${edits}`,
    version: (version: string) => `version ${version}`,
    also: { off: ' and offline', on: ' and online' },
    orMore: ', or more',
    all: 'All changes',
    sinceStart: 'Only since this server started.',
    empty: 'No changes since this server started.',
    many: (count: number) => `${number(count)} changes at once`,
    published: (count: number) => `${number(count)} configs published`,
  },
  {
    recent: '最近变更',
    recentIn: (namespace) => `${namespace} 的最近变更`,
    by: (author) => `操作人：${author}`,
    withEdits: (event, edits) => `${event}：${edits}`,
    version: (version) => `版本 ${version}`,
    also: { off: '，并已下线', on: '，并已上线' },
    orMore: '（或更多）',
    all: '全部变更',
    sinceStart: '仅含服务器启动以来的变更。',
    empty: '服务器启动以来没有变更。',
    many: (count) => `同时发生了 ${number(count)} 项变更`,
    published: (count) => `已发布 ${number(count)} 个配置`,
  },
)
