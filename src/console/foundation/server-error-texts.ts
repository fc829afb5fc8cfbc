import type { ErrorReason } from '../../kernel/error-reasons.ts'

/** The reasons that never reach a user, or whose messages have details that are worth quoting. */
type UnwordedReason =
  | 'late'
  | 'write_refused'
  | 'needs_force'
  | 'explain_limit'
  | 'damaged_file'
  | 'import_errors'

/** `$1` and `$2` stand for the error's values. */
export const BY_REASON: Readonly<Record<string, string>> = {
  stale_write: '内容已被其他人修改或删除，未做任何更改。',
  own_host_only:
    '此服务器未启用认证，只为本机提供服务。请在该主机上运行 cairn auth enable；' +
    '如果登录由代理负责，请设置 access.allow_unauthenticated = true。',
  tls_required: '此服务器要求使用 TLS，请改用 https://。',
  stale_promotion: '配置已被其他人修改，未全量发布。',
  gray_overtaken: '灰度开始后正式版本已被修改，未全量发布。',
  contention: '与其他修改冲突，请重试。',
  not_applied: '修改已保存，但此节点尚未生效。',
  bad_address: '“$1”不是有效的地址。',
  bad_dns_name: '“$1”不是有效的域名，只能包含字母、数字、连字符、下划线和点。',
  bad_service_name: '服务名最多 512 个字符，不能包含空格、汉字或 @@，也不能以 @ 开头。',
  bad_group_name: '分组最多 128 个字符，只能包含字母、数字和 - _ : . 这几个符号。',
  bad_cluster_name: '集群最多 64 个字符，只能包含字母、数字、连字符和下划线。',
  bad_host: '请输入 IP 地址或主机名，例如 10.0.0.7 或 db1.example.com。',
  cname_conflict: '$1 的 CNAME 不能与其他记录（$2）共存。',
  second_cname: '$1：一个名称只能有一条 CNAME 记录。',
  second_alias: '$1：一个名称只能有一条 ALIAS 记录。',
  wildcard_alias: '通配符名称不能使用 ALIAS，请改用 CNAME。',
  alias_host_names: '$1 只有主机名实例，而 ALIAS 只返回 IP。请改用 CNAME。',
  alias_target: 'ALIAS 的目标必须是不带前缀的服务完整域名，而不是 $1。',
  alias_needs_address: '$2 的辅助服务器不会获得 ALIAS，请先为 $1 添加静态地址。',
  reverse_taken: '$1 的反向解析已指向“$2”。',
  in_zone_file: '$1 属于区域文件 $2，请修改或导入该文件。',
  in_service_zone: '$1 属于服务区域 $2，请使用其他名称。',
  name_denied: '没有修改此名称的权限：$1',
  soa_denied: '只有管理员可以设置 $1 的 SOA 记录。',
  zone_denied: '没有读取 $1 全部记录的权限。',
  records_locked:
    '认证曾在网络上关闭，DNS 记录已锁定。请在服务器上运行 sudo cairn auth enable 或 sudo cairn record unlock。',
  keys_locked:
    '认证曾在网络上关闭，无法创建密钥。请在服务器上运行 sudo cairn auth enable 或 sudo cairn record unlock。',
  key_exists: '密钥 $1 已存在，其内容保持不变。',
  bad_key_name: '“$1”不是有效的密钥名称，请使用 dhcp 这样的域名。',
  edited: '该项已在 Cairn 中被修改，导入会撤销这一修改。',
  zone_has_records: '区域 $1 中还有记录。',
  key_in_settings: 'dns.tsig_keys 中已有密钥 $1。',
  pattern_outside: '$1 不匹配 $2 中的任何名称，请写出完整名称。',
  service_exists: '服务 $1 已存在。',
  user_exists: '用户 $1 已存在。',
  no_user: '用户 $1 不存在。',
  last_admin: '$1 是最后一个可登录的管理员，请先添加其他管理员。',
  password_limit: '修改密码过于频繁，请一分钟后重试。',
  alias_taken: '在 DNS 中，$1 已代表命名空间 $2。',
  bad_alias: 'DNS 别名最多 63 个字符，只能包含字母、数字和位于中间的单个连字符。',
  alias_reserved: 'DNS 别名 $1 是保留名称。',
  alias_in_use: '仍有服务的域名使用 $1，请先删除此别名。',
  no_canary: '此服务没有灰度。',
  canary_unhealthy: '灰度没有健康实例，未做任何更改。',
  canary_alone: '此服务没有其他实例，未做任何更改。',
  canary_not_drained:
    '删除分流后两个版本都会获得流量。请先摘流或移除比例为 0% 的实例，即使它们已经停止。',
  canary_unfinished: '删除分流后两个版本都会获得流量。请先全量或回滚，再摘流或移除另一版本。',
  no_namespace: '命名空间 $1 不存在。',
  no_config: '配置 $1 不存在。',
  no_gray_release: '此灰度已结束。',
  no_webhook: 'Webhook $1 不存在。',
  no_service: '服务不存在。',
  imported: '$1 由桥接 $2 导入，请在远端注册中心修改。',
  mirrored: '此配置由桥接同步，请在 $1 修改。',
  name_taken: '此域名已被其他服务使用，请换一个名称。',
  encrypted: '此配置已加密，新内容将以明文存储，因此未发布。',
  needs_header: '请重新输入请求头 $1 的值。',
  needs_password: '修改 TLS 选项时需要重新输入密码。',
  no_role_route: '此服务没有按角色选择实例的路由。',
  patroni_leads: '主库由 Patroni 决定，请使用 patronictl switchover。',
  not_checked: '$1 不是此服务中受检查的实例。',
  replica: '$1 是从库。Cairn 不会提升从库，请先自行提升。',
  limit: '已达到数量上限（$1）。',
  setting_limit: '已达到数量上限（$2 = $1）。',
  history_full: '配置历史已满，正在清理旧版本，请重试。',
  at_risk: '此修改会影响正在使用的域名，未做任何更改。',
  not_ready: '实例没有通过健康检查，未做任何更改。',
  superseded: '其他人刚刚修改了此服务，未做任何更改。',
  unlisted: '服务文件缺少此前应用的实例，未做任何更改。',
  archive_busy: '另一个导入或导出正在进行，请稍后重试。',
  internal: '服务器内部错误，详情见服务器日志。',
} satisfies Record<Exclude<ErrorReason, UnwordedReason>, string>

const BY_NACOS_CODE: Readonly<Record<number, string>> = {
  22002: '命名空间已存在。',
}

const BY_STATUS: Readonly<Record<number, string>> = {
  400: '输入无效',
  404: '对象不存在',
  409: '与当前状态冲突，未做任何更改',
  413: '超出大小或数量上限',
  429: '请求过于频繁，请稍后重试',
  503: '服务器暂时无法处理，请稍后重试',
  504: '请求超时，修改可能已生效',
}

export interface ServerError {
  readonly status: number
  readonly message: string
  readonly reason?: string | undefined
  readonly values?: readonly string[]
  readonly nacosCode?: number | undefined
}

/** Words an error. Without a known reason and its values, quotes the server's message. */
export function inChinese(error: ServerError): string {
  const { status, message, reason = '', values = [], nacosCode = 0 } = error
  const text = BY_REASON[reason] ?? BY_NACOS_CODE[nacosCode]
  if (text !== undefined && !text.includes(`$${values.length + 1}`))
    return text.replaceAll(/\$(\d)/g, (_all, n: string) => values[Number(n) - 1] ?? '')
  // The console's own errors are already translated.
  if (/^\p{Script=Han}/u.test(message)) return message
  return `${BY_STATUS[status] ?? '服务器出错'}（服务器原文：${message}）`
}
