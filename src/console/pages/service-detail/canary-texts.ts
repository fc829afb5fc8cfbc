import { defineTexts, plural, number } from '../../i18n.ts'

export const canaryTexts = defineTexts(
  {
    running: (selector: string, percent: number) =>
      `Canary: ${selector} receives ${percent}% of the lookups.`,
    intended: (selector: string, percent: number) =>
      `${selector} is meant to receive ${percent}% of the lookups.`,
    starved: 'It receives none, because it has no healthy instance in traffic.',
    fallback: (percent: number) =>
      `It receives ${percent}% at present, because other instances are missing or unhealthy.`,
    all: (selector: string) => `${selector} receives all lookups.`,
    unwanted: (selector: string) => `${selector} receives lookups, although its share is 0%.`,
    none: (selector: string) => `${selector} receives no lookups.`,
    next: 'Drain or remove the instances that have 0%, and then remove the split.',
    promote: 'Promote',
    rollback: 'Roll back',
    finish: 'Remove split',
    titles: {
      promote: (selector: string) => `Promote ${selector}?`,
      rollback: (selector: string) => `Roll back ${selector}?`,
      finish: (_selector: string) => 'Remove the split?',
    },
    effects: {
      promote: 'DNS will return only the canary. The other instances remain as a fallback.',
      rollback: 'DNS will no longer return the canary, even if the other instances fail.',
      finish: 'Instances that register later will receive traffic by their weights.',
    },
    healthy: (canary: number, others: number) =>
      `The canary has ${plural(canary, 'healthy instance', 'healthy instances')}, and the rest ` +
      `of the service has ${number(others)}. Open connections do not move.`,
    owned: (owners: string) =>
      `The service file of ${owners} declares this split. Update that file too. Until its split ` +
      'changes, cairn apply keeps your decision.',
    done: {
      promote: 'Canary promoted.',
      rollback: 'Canary rolled back.',
      finish: 'Split removed.',
    },
  },
  {
    running: (selector, percent) => `灰度：${selector} 获得 ${percent}% 的解析。`,
    intended: (selector, percent) => `${selector} 应获得 ${percent}% 的解析。`,
    starved: '它没有可接收流量的健康实例，因此目前不获得解析。',
    fallback: (percent) => `由于其他实例缺失或不健康，它目前获得 ${percent}% 的解析。`,
    all: (selector) => `${selector} 获得全部解析。`,
    unwanted: (selector) => `${selector} 的比例为 0%，但仍在接收解析。`,
    none: (selector) => `${selector} 不获得解析。`,
    next: '请先摘流或移除比例为 0% 的实例，再删除分流。',
    promote: '全量',
    rollback: '回滚',
    finish: '删除分流',
    titles: {
      promote: (selector) => `将 ${selector} 全量？`,
      rollback: (selector) => `回滚 ${selector}？`,
      finish: () => '删除分流？',
    },
    effects: {
      promote: 'DNS 将只返回灰度实例，其他实例作为后备。',
      rollback: 'DNS 将不再返回灰度实例，即使其他实例发生故障。',
      finish: '之后注册的实例将按权重获得流量。',
    },
    healthy: (canary, others) =>
      `灰度有 ${number(canary)} 个健康实例，其余有 ${number(others)} 个。` +
      '已建立的连接不受影响。',
    owned: (owners) =>
      `${owners} 的服务文件声明了此分流，请同时更新该文件。` +
      '在文件中的分流改变之前，cairn apply 会保留你的决定。',
    done: { promote: '灰度已全量。', rollback: '灰度已回滚。', finish: '分流已删除。' },
  },
)
