import type { NameStatusJson } from '../../api/services.ts'
import { defineTexts } from '../i18n.ts'

type Status = Pick<NameStatusJson, 'status' | 'reasons' | 'extraName'>

interface StatusTexts {
  readonly reasons: Readonly<Record<Status['reasons'][number], string>>
  readonly ofName: (label: string, text: string) => string
  readonly separator: string
  readonly sentence: (text: string) => string
  readonly remedies: Readonly<Partial<Record<Status['reasons'][number], string>>>
  readonly endOutage: string
  readonly outageEnded: string
}

export const statusTexts = defineTexts<StatusTexts>(
  {
    reasons: {
      monitor_login: "The primary rejects the check's login or is at a connection limit",
      superseded_running: 'A superseded primary still accepts writes',
      all_draining: 'All healthy instances are draining',
      site_unserved: 'The clients of a site get no healthy instance',
      site_on_canary: 'A canary gets all lookups of a site',
      zero_share: 'A version at 0% gets all lookups',
      fallback: 'A fallback step answers',
      standby: 'Only standbys answer',
      remote: 'Only another data centre answers',
      below_min_healthy: 'Fewer healthy instances get traffic than min_healthy requires',
      some_unhealthy: 'Some instances are unhealthy',
      checks_late: 'Health checks run late',
      unchecked: 'Some instances cannot be checked, and keep their last health',
      checks_cut_off: 'No checked host responds, so the last health is kept',
      all_unhealthy: 'No healthy instance',
      never_healthy: 'No instance has passed its first check',
      expired: 'The last instance timed out',
      in_demand: 'No instances, but clients still use the name',
      only_zero_share: 'The split gives 0% to the only healthy instances',
      no_primary: 'No primary',
      primary_drained: 'The primary is drained or disabled',
      no_replica: 'No healthy replica',
      contested: 'Several servers claim to be primary',
      only_superseded: 'Only a superseded primary runs',
      roles_unknown: 'Database roles are unknown',
      down_at_source: "The bridge's source returns no healthy instance",
      no_match: 'The route matches no instance',
      no_address: 'No instance has a valid address',
      starting: 'Starting: no check has passed yet',
      drained: 'All instances are drained or offline',
      deregistered: 'All instances have deregistered',
      retired: 'The last instance left after a drain',
      deleted: 'Deleted',
      no_instances: 'No instances',
      dubbo_consumers: 'No Dubbo consumer is running',
    },
    ofName: (label, text) => `${label}: ${text}`,
    separator: '. ',
    sentence: (text) => `${text}.`,
    remedies: {
      contested: 'Compare the servers below, and choose the primary.',
      superseded_running: 'Compare the servers below before you stop or rebuild one.',
      only_superseded: 'It may lack recent writes. Check its evidence below before you choose it.',
      monitor_login:
        "A failover would go unseen. Correct the check's credentials, or free connections.",
    },
    endOutage: 'Delete service',
    outageEnded: 'The service is deleted and no longer counts as down.',
  },
  {
    reasons: {
      monitor_login: '主库拒绝了健康检查的登录，或连接数已满',
      superseded_running: '被取代的主库仍可写入',
      all_draining: '全部健康实例正在摘流',
      site_unserved: '某个机房的客户端解析不到健康实例',
      site_on_canary: '灰度版本正在接收某个机房的全部解析',
      zero_share: '比例为 0% 的版本正在接收全部解析',
      fallback: '正在使用路由的后备步骤',
      standby: '只有备用实例在应答',
      remote: '只有其他数据中心在应答',
      below_min_healthy: '接收流量的健康实例少于 min_healthy 的要求',
      some_unhealthy: '部分实例不健康',
      checks_late: '健康检查延迟',
      unchecked: '部分实例无法检查，保留原有健康状态',
      checks_cut_off: '所有被检查的主机均无响应，暂时保留原有健康状态',
      all_unhealthy: '没有健康实例',
      never_healthy: '没有实例通过首次检查',
      expired: '最后一个实例心跳超时',
      in_demand: '没有实例，但仍有客户端在使用',
      only_zero_share: '健康实例的分流比例均为 0%',
      no_primary: '没有主库',
      primary_drained: '主库已摘流或已禁用',
      no_replica: '没有健康的从库',
      contested: '多个实例声称自己是主库',
      only_superseded: '只有被取代的主库在运行',
      roles_unknown: '主从角色未知',
      down_at_source: '桥接的源端没有返回健康实例',
      no_match: '路由没有匹配任何实例',
      no_address: '没有实例具有有效地址',
      starting: '启动中：尚未通过检查',
      drained: '全部实例已摘流或下线',
      deregistered: '全部实例已注销',
      retired: '最后一个实例摘流后已退出',
      deleted: '已删除',
      no_instances: '没有实例',
      dubbo_consumers: '没有运行中的 Dubbo 消费者',
    },
    ofName: (label, text) => `${label}：${text}`,
    separator: '；',
    sentence: (text) => `${text}。`,
    remedies: {
      contested: '请比较下方各实例并指定主库。',
      superseded_running: '停止或重建实例前，请先比较下方各实例。',
      only_superseded: '它可能缺少最近的写入。设为主库前请先查看下方的证据。',
      monitor_login: '此时无法发现主从切换。请更正健康检查的凭据，或释放连接。',
    },
    endOutage: '删除服务',
    outageEnded: '服务已删除，不再计为故障。',
  },
)

/** Describes the reasons for a status, after the label if it is that of an extra name. */
export function describeReasons({ reasons = [], extraName }: Partial<Status>): string {
  const texts = statusTexts()
  const text = reasons.map((reason) => texts.reasons[reason]).join(texts.separator)
  return extraName === undefined ? text : texts.ofName(extraName, text)
}
