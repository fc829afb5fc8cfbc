import type { Cause, CauseCode } from '../../../core/dns/explain/causes.ts'
import { defineTexts } from '../../i18n.ts'
import { withoutDefaultGroup } from '../../../kernel/default-group.ts'

const RESTRICTED = 'dns.namespace_networks 限定该命名空间只对其他网络可见'

const CAUSES_ZH: Readonly<Record<CauseCode, (subject: string) => string>> = {
  no_service: (service) => `没有服务 ${service}`,
  no_service_in_view: (service) => `没有服务 ${service}，而且 ${RESTRICTED}`,
  hidden_by_view: (service) => `该客户端看不到服务 ${service}：${RESTRICTED}`,
  no_namespace: (service) => `没有服务 ${service}：命名空间不存在，或其中没有服务`,
  namespace_by_title: (title) => `DNS 只能通过 ID 或别名识别命名空间 ${title}`,
  no_instance: () => '该服务没有可用于此记录类型的实例',
  no_record: (zone) => `区域 ${zone} 中不存在该域名`,
  record_hidden: (zone) => `区域 ${zone} 遮蔽了该域名已存储的记录，而区域本身没有这条记录`,
  only_subdomains: () => '该域名自身没有记录，只有子域名',
  other_types: (types) => `该域名只有这些类型的记录：${types}`,
  delegated: (zone) => `区域 ${zone} 将该域名委派给其他服务器`,
  not_nearby: (client) =>
    `${client} 不属于邻近网络，只能看到区域和它所在的视图。` +
    '如需放行，请将其网络加入 dns.recursion_allow 或某个视图（dns.namespace_networks）',
  alias_loop: (name) => `CNAME 链在 ${name} 形成循环`,
  chain_too_long: (hops) => `CNAME 链超过 ${hops} 个域名`,
  alias_unserved: () => 'ALIAS 指向的服务不存在，或被视图对该客户端隐藏',
  not_ready: () =>
    '这台服务器可能还不知道全部实例：它刚刚启动（dns.warm_up），或未能联系到多数节点',
  zone_broken: () => '区域文件有错误，详见日志事件 zone_refused',
  roles_unknown: () =>
    '该域名返回数据库的主库或从库，而这台服务器不知道当前角色：' +
    '它刚刚启动、无法联系多数节点，或已达到 dns.table_bytes',
  no_forwarders: () => '该域名不属于本地区域，且未配置上游服务器（dns.forward、dns.resolv_conf）',
  recursion_refused: () => '不允许为该客户端转发（dns.recursion_allow）',
  special_use: (domain) => `${domain} 下的域名只有列入 dns.forward_zones 才会转发`,
  built_in: () => 'Cairn 自行应答这个特殊用途域名，且没有此类记录',
  site_domain: () => '该域名只会发往内网上游服务器，而 Cairn 没有这样的上游',
  private_reverse: () => 'dns.forward_private_reverse 不允许将该查询发往上游服务器',
  single_label: () => 'dns.forward_single_labels 不允许将该域名发往上游服务器',
  upstream_nxdomain: () => '上游服务器表示该域名不存在',
  upstream_nodata: () => '上游服务器没有此类型的记录',
  upstream_error: (response) => `上游服务器返回 ${response}`,
  upstream_failed_recently: () => '上游服务器刚刚失败，请在 5 秒后重试',
  upstream_unusable: () => '上游服务器没有返回可用的应答',
  upstream_unreachable: () => '无法连接上游服务器',
  upstream_loop: () => '上游服务器把查询转发回了这台服务器',
  service_unreadable: (name) => `你没有权限查看 ${name} 对应的服务`,
  upstream_to_service: () => '上游的应答指向本地服务，请直接查询该域名',
  not_forwarded: () => '该域名需要转发，而请求中指定了 forward=false',
  login_needed: () => '该域名需要转发，登录后才能查看上游的应答',
  admin_needed: () => '该域名需要转发，只有管理员可以代其他客户端查询',
  zone_outdated: (zone) => `${zone} 的区域文件有错误，当前由上一个有效版本应答`,
  caller_outside_view: (client) => `视图（dns.namespace_networks）对 ${client} 隐藏了该域名`,
  caller_not_nearby: (client) =>
    `${client} 不属于邻近网络，DNS 拒绝为其解析该域名（dns.recursion_allow）`,
}

/** The server words each cause in English. */
export const causeTexts = defineTexts(
  { describe: ({ text }: Cause): string => withoutDefaultGroup(text) },
  {
    describe: ({ code, subject, target }) =>
      (target === undefined ? '' : `别名的目标 ${target} 没有应答：`) +
      CAUSES_ZH[code](withoutDefaultGroup(subject)),
  },
)
