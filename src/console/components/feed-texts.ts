import type { ChangeJson } from '../../api/history.ts'
import { defineTexts, number } from '../i18n.ts'

type ChangeKind = ChangeJson['what']
type Formatter = (count: number, address: string | null) => string

/**
 * Returns an English formatter for texts such as `10.0.0.7:8080 joined` and `4 instances joined`.
 */
function en(phrase: string, plural = phrase): Formatter {
  return (count, address) =>
    count === 1 ? `${address ?? 'it'} ${phrase}` : `${number(count)} instances ${plural}`
}

function zh(phrase: string): Formatter {
  return (count, address) =>
    count === 1 ? `${address ?? ''} ${phrase}`.trim() : `${number(count)} 个实例${phrase}`
}

/** Descriptions of instance changes, without the service name. */
export const instanceTexts = defineTexts<Readonly<Record<ChangeKind, Formatter>>>(
  {
    joined: en('joined'),
    left: en('left'),
    removed: en('was silent, and is removed', 'were silent, and are removed'),
    unhealthy: en('became unhealthy'),
    healthy: en('is healthy again', 'are healthy again'),
    draining: en('is draining', 'are draining'),
    undrained: en('is answered again', 'are answered again'),
    off: en('was switched off', 'were switched off'),
    on: en('was switched on', 'were switched on'),
    changed: en('changed'),
    published: en('changed'),
    deleted: en('was removed', 'were removed'),
    up: en('is up', 'are up'),
    silent: en('is silent', 'are silent'),
    reverted: en('came to the end of an override'),
  },
  {
    joined: zh('加入'),
    left: zh('离开'),
    removed: zh('失联，已被移除'),
    unhealthy: zh('变为不健康'),
    healthy: zh('恢复健康'),
    draining: zh('正在摘流'),
    undrained: zh('已取消摘流'),
    off: zh('已下线'),
    on: zh('已上线'),
    changed: zh('已修改'),
    published: zh('已修改'),
    deleted: zh('被移除'),
    up: zh('在线'),
    silent: zh('失联'),
    reverted: zh('覆盖设置已到期'),
  },
)

/** Descriptions of changes to a whole service, config or member. */
export const subjectTexts = defineTexts<Readonly<Record<ChangeKind, string>>>(
  {
    joined: 'is new',
    left: 'is gone',
    removed: 'was removed',
    unhealthy: 'became unhealthy',
    healthy: 'is healthy again',
    draining: 'is draining',
    undrained: 'is answered again',
    off: 'was switched off',
    on: 'was switched on',
    changed: 'changed',
    published: 'was published',
    deleted: 'was deleted',
    up: 'is up',
    silent: 'is silent',
    reverted: 'came to the end of an override',
  },
  {
    joined: '是新的',
    left: '已离开',
    removed: '已移除',
    unhealthy: '变为不健康',
    healthy: '恢复健康',
    draining: '正在摘流',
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
    justNow: 'Just now',
    all: 'All changes',
    nothing: 'Nothing has happened since this server started.',
    many: (count: number) => `${number(count)} changes at once`,
    published: (count: number) => `${number(count)} configs were published`,
  },
  {
    justNow: '刚刚发生',
    all: '全部变更',
    nothing: '服务器启动以来没有变更。',
    many: (count) => `同时发生了 ${number(count)} 项变更`,
    published: (count) => `已发布 ${number(count)} 个配置`,
  },
)
