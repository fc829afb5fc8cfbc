import type { ExplainedInstance } from '../../../api/dns.ts'
import { defineTexts } from '../../i18n.ts'

/** UI strings that explain why an instance is or is not in a DNS answer. */
export const answerReasonTexts = defineTexts<Readonly<Record<ExplainedInstance['reason'], string>>>(
  {
    healthy: 'healthy',
    leaving: 'draining, but still returned briefly',
    protect_threshold: 'unhealthy, but returned because the protect threshold was reached',
    fail_open: 'unhealthy, but returned because no instance is healthy',
    silent: 'heartbeat timeout',
    check_failed: 'health check failing',
    unhealthy: 'marked unhealthy by its client or an operator',
    disabled: 'offline',
    weight_zero: 'weight is 0',
    drained: 'drained',
    no_address: 'host is not an IP address and cannot be returned as a CNAME',
    no_target: 'host is not a valid IP address or host name',
    wrong_family: 'IP version does not match the record type',
    other_cluster: 'not in the queried cluster',
    other_protocol: 'does not offer the queried protocol or port',
    not_local: "outside the client's cluster",
    far: 'in a remote data centre, and local instances are healthy',
    not_chosen: 'healthy, but not selected for this answer',
    no_room: 'healthy, but did not fit in the response',
    pending: 'pending: no health check has passed yet',
    not_selected: "does not match the name's route",
    later_step: 'fallback: an earlier step of the route has a healthy instance',
    standby: 'standby: used only if no other instance is healthy',
    zero_share: 'the traffic split gives it 0%',
    no_role:
      'no role is confirmed: no check has read one, or it is not stored yet; see cairn primary',
    superseded: 'claims to be primary, but another instance has replaced it',
    contested: 'contests the primary role with another instance',
    duplicate: 'both declared and self-registered: callers get the other entry of this address',
  },
  {
    healthy: '健康',
    leaving: '正在摘流，暂时仍会返回',
    protect_threshold: '不健康，因触发保护阈值而返回',
    fail_open: '无健康实例，兜底返回',
    silent: '心跳超时',
    check_failed: '健康检查失败',
    unhealthy: '被客户端或运维人员标记为不健康',
    disabled: '已下线',
    weight_zero: '权重为 0',
    drained: '已摘流',
    no_address: '主机不是 IP，也无法以 CNAME 返回',
    no_target: '主机不是有效的 IP 或主机名',
    wrong_family: 'IP 版本与记录类型不符',
    other_cluster: '不属于所查询的集群',
    other_protocol: '未提供所查询的协议或端口',
    not_local: '不在客户端所在的集群',
    far: '位于另一数据中心，本地有健康实例',
    not_chosen: '健康，本次选中了其他实例',
    no_room: '健康，但超出应答大小限制',
    pending: '待检查：尚未通过健康检查',
    not_selected: '不匹配此域名的路由',
    later_step: '后备实例：路由中靠前的步骤有健康实例',
    standby: '备用实例：仅在其他实例均不健康时使用',
    zero_share: '所在分流部分的比例为 0%',
    no_role: '角色未确认：检查尚未读到角色，或角色尚未保存；参见 cairn primary',
    superseded: '自称主库，但已被其他实例取代',
    contested: '多个实例都曾自称主库',
    duplicate: '此地址既已声明又已自行注册：调用方得到的是另一条记录',
  },
)

/** UI strings that explain why an instance's host name is not returned as a CNAME. */
export const noCnameTexts = defineTexts<
  Readonly<Record<NonNullable<ExplainedInstance['noCname']>, string>>
>(
  {
    mixed: 'has a host name, but other instances have IP addresses and dns.cname=true is not set',
    addresses_only: 'host name, but this query returns only the IP addresses of a mixed service',
    alias: 'host name, but an ALIAS returns only IP addresses',
    single_label: 'a single-label host name cannot be a CNAME target',
    own_name: 'host is a name of this service, so a CNAME would point to itself',
  },
  {
    mixed: '注册的是主机名，但其他实例有 IP，且未设置 dns.cname=true',
    addresses_only: '注册的是主机名，而此查询只返回混合服务的 IP',
    alias: '注册的是主机名，而 ALIAS 只返回 IP',
    single_label: '单标签主机名不能作为 CNAME 目标',
    own_name: '主机名是本服务自己的域名，CNAME 会指向自身',
  },
)
