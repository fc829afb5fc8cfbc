import type { ComponentChildren } from 'preact'
import { defineTexts, number, plural } from '../../i18n.ts'

export const pastTexts = defineTexts(
  {
    answeredAt: 'Show the DNS answer at this time',
    answered: (some: number, all: number) =>
      `DNS returned ${number(some)} of ${plural(all, 'instance', 'instances')}`,
    missing: {
      no_service: 'The service did not exist at that time.',
      stopped: 'The server was not running at that time.',
      too_old: 'The history does not go back that far.',
    },
    instance: 'Instance',
    isAnswered: 'Returned',
    yes: 'Yes',
    no: 'No',
    reason: 'Reason',
    only: (members: string) => `only on ${members}`,
    before: 'Changes up to that time',
    more: 'Show more',
  },
  {
    answeredAt: '查看历史解析结果',
    answered: (some, all) => `当时可解析实例 ${number(some)}/${number(all)}`,
    missing: {
      no_service: '当时没有此服务。',
      stopped: '当时服务器未运行。',
      too_old: '该时间早于最早的历史记录。',
    },
    instance: '实例',
    isAnswered: '是否返回',
    yes: '是',
    no: '否',
    reason: '原因',
    only: (members) => `仅 ${members}`,
    before: '在此之前的变更',
    more: '显示更多',
  },
)

/** UI strings for a service that does not exist. */
export const notFoundTexts = defineTexts(
  {
    since: (time: ComponentChildren) => <>This service was removed at {time}.</>,
    unknown: 'Service not found.',
    hint: 'The service will appear when an instance registers.',
  },
  {
    since: (time) => <>此服务已于 {time} 移除。</>,
    unknown: '服务不存在。',
    hint: '有实例注册后即会出现。',
  },
)
