import { defineTexts } from '../../i18n.ts'

export const listenedTexts = defineTexts(
  {
    note: (namespace: string) => `The configs in ${namespace} that one client listens to.`,
    address: 'Client IP address',
    enterAddress: 'Enter the complete IP address of a client.',
    none: (address: string) => `${address} listens to no config in this namespace.`,
    incomplete:
      'This list is incomplete: a cluster member is unreachable or has more than 5,000 entries.',
    status: 'Status',
    current: 'Up to date',
    outdated: 'Outdated',
    noContent: 'Not published',
    lastPoll: 'Last poll',
  },
  {
    note: (namespace) => `查询某个客户端在 ${namespace} 中监听的配置。`,
    address: '客户端 IP',
    enterAddress: '请输入完整的客户端 IP 地址。',
    none: (address) => `${address} 没有监听此命名空间的任何配置。`,
    incomplete: '列表不完整：有节点失联，或单个节点的记录超过 5,000 条。',
    status: '状态',
    current: '已是最新',
    outdated: '未更新',
    noContent: '未发布',
    lastPoll: '最近轮询',
  },
)
