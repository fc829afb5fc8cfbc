import {
  FAILURE_TEXTS,
  describeFailure,
  formatWait,
  meaningOf,
} from '../../core/registry/check-failures.ts'
import { defineTexts, language } from '../i18n.ts'

const checkErrorTexts = defineTexts<Readonly<Record<string, string>>>(
  {
    ...FAILURE_TEXTS,
    network_not_allowed: 'the server may not connect to this address',
    too_many_on_host: 'too many checks of this host',
    checks_disabled: 'health checks are disabled',
    busy: 'the server is busy',
  },
  {
    refused: '连接被拒绝',
    reset: '连接被重置',
    timeout: '超时',
    unreachable: '主机不可达',
    no_answer: '无响应',
    no_http: 'HTTP 响应无效',
    too_long: '响应过大',
    read_only: '数据库只读',
    unknown_name: '主机名无法解析',
    name_denied: '找不到主机名，但其最后的地址仍接受连接',
    name_not_found: '主机名不存在',
    protocol: '响应无效',
    tls_handshake: 'TLS 握手失败',
    tls_unavailable: '服务器不支持 TLS',
    certificate_untrusted: '证书不受信任',
    certificate_expired: '证书已过期',
    certificate_name: '证书名称不匹配',
    not_serving: 'gRPC 服务未就绪',
    authentication: '认证失败',
    cleartext_password: '服务器要求在无 TLS 时发送明文密码',
    no_permission: '无权执行命令',
    loading: '数据库正在加载',
    replica_disconnected: '副本未连接到主库',
    no_quorum: '数据库节点失去法定多数',
    no_leader_lock: '主库未持有 Patroni 的 leader 锁',
    not_running: 'Patroni 报告 PostgreSQL 未运行',
    no_load_balance: '副本带有 Patroni 的 noloadbalance 标签',
    replica_lagging: '副本延迟超过 max_lag',
    too_many_connections: '没有空闲连接',
    login_method: '不支持此登录插件',
    pooler_login: '连接池拒绝了登录',
    pooler_full: '连接池没有空闲连接',
    pooler_no_server: '连接池无法连接数据库',
    cannot_fork: '数据库无法为连接创建进程',
    cannot_save: 'Redis 无法写入磁盘，因此拒绝写操作',
    redis_error: 'Redis 错误',
    network_not_allowed: '服务器不允许连接此地址',
    too_many_on_host: '对此主机的检查过多',
    checks_disabled: '健康检查已关闭',
    busy: '服务器繁忙',
  },
)

/** The Chinese meanings of database errors, by their English meanings. */
const CHINESE_MEANINGS: Readonly<Record<string, string>> = {
  'wrong user or password': '用户名或密码错误',
  'login not allowed for this user or host': '不允许此用户或主机登录',
  'database does not exist': '数据库不存在',
  'permission denied': '权限不足',
  'no free connection': '没有空闲连接',
  'account has reached a resource limit': '账号已达到资源上限',
  'starting, stopping or recovering': '正在启动、停止或恢复',
  'out of memory': '内存不足',
  'protocol violation or error of a pooler': '协议错误或连接池错误',
  'node not ready for queries': '节点尚不能处理查询',
  'syntax error in the query': '查询有语法错误',
  'table does not exist': '表不存在',
  'blocked after too many errors': '因错误过多而被封禁',
  "Cairn's host is blocked until the database's host cache is flushed":
    'Cairn 所在主机已被封禁，清空数据库的主机缓存后才能恢复',
  'login plugin not supported': '不支持此登录插件',
  'password expired': '密码已过期',
  'server is in offline mode': '服务器处于离线模式',
  'account locked': '账号已锁定',
  'server requires TLS': '服务器要求 TLS',
}

/** Labels for the error codes that end in a status, such as `status_503`. */
const LABELS: Readonly<Record<string, string>> = {
  status: 'HTTP ',
  mysql: 'MySQL ',
  grpc: 'gRPC ',
  postgres: 'PostgreSQL ',
}

/**
 * Describes the error code of a health check, such as `HTTP 503` for `status_503`. Returns an
 * unknown code unchanged. The server sends `waitedMs` only with a timeout.
 */
export function describeCheckError(code: string, waitedMs?: number): string {
  if (waitedMs !== undefined) {
    return language.value === 'zh'
      ? `${describeCheckError(code)}，已等待 ${formatWait(waitedMs)}`
      : (describeFailure(code, waitedMs) ?? code)
  }
  const text =
    checkErrorTexts()[code] ??
    code.replace(/^([a-z]+)_(?=[\dA-Z])/, (prefix, name: string) => LABELS[name] ?? prefix)
  const english = meaningOf(code)
  const meaning = language.value === 'zh' ? CHINESE_MEANINGS[english ?? ''] : english
  return meaning === undefined ? text : `${text}: ${meaning}`
}

/** Appends the cause of the last failed check, if there is one, to the text of a reason. */
export function withCheckError(text: string, code: string | undefined, waitedMs?: number): string {
  return code === undefined ? text : `${text} (${describeCheckError(code, waitedMs)})`
}
