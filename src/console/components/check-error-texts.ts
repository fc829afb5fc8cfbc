import { defineTexts } from '../i18n.ts'

const checkErrorTexts = defineTexts<Readonly<Record<string, string>>>(
  {
    refused: 'connection refused',
    reset: 'connection reset',
    timeout: 'timed out',
    unreachable: 'host unreachable',
    no_answer: 'no response',
    no_http: 'invalid HTTP response',
    too_long: 'response too large',
    read_only: 'database is read-only',
    unknown_name: 'host name not resolved',
    protocol: 'invalid response',
    tls_handshake: 'TLS handshake failed',
    tls_unavailable: 'server does not offer TLS',
    certificate_untrusted: 'certificate not trusted',
    certificate_expired: 'certificate expired',
    certificate_name: 'certificate name mismatch',
    not_serving: 'gRPC service not serving',
    authentication: 'authentication failed',
    cleartext_password: 'cleartext password requested without TLS',
    no_permission: 'command not permitted',
    loading: 'database is loading',
    replica_disconnected: 'replica not connected to its primary',
    no_quorum: 'database node has no quorum',
    no_leader_lock: 'primary without the Patroni leader lock',
    not_running: 'Patroni reports that PostgreSQL is not running',
    no_load_balance: 'replica has the Patroni tag noloadbalance',
    replica_lagging: 'replica lags by more than max_lag',
    too_many_connections: 'no free connection',
    login_method: 'login plugin not supported',
    pooler_login: 'connection pooler rejected the login',
    pooler_full: 'connection pooler has no free connection',
    pooler_no_server: 'connection pooler cannot reach the database',
    redis_error: 'Redis error',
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
    redis_error: 'Redis 错误',
    network_not_allowed: '服务器不允许连接此地址',
    too_many_on_host: '对此主机的检查过多',
    checks_disabled: '健康检查已关闭',
    busy: '服务器繁忙',
  },
)

/** The meanings of database errors. Each key lists the codes with that meaning. */
const databaseErrorTexts = defineTexts<Readonly<Record<string, string>>>(
  {
    'postgres_28P01 mysql_1045 mysql_1698': 'wrong user or password',
    'postgres_28000 mysql_1130': 'login not allowed for this user or host',
    'postgres_3D000 mysql_1049': 'database does not exist',
    'postgres_42501 mysql_1044 mysql_1142 mysql_1227': 'permission denied',
    'postgres_53300 mysql_1040 mysql_1135 mysql_1203': 'no free connection',
    mysql_1226: 'account has reached a resource limit',
    'postgres_57P01 postgres_57P02 postgres_57P03 mysql_1053': 'starting, stopping or recovering',
    'postgres_53200 mysql_1041': 'out of memory',
    postgres_08P01: 'protocol violation or error of a pooler',
    mysql_1047: 'node not ready for queries',
    mysql_1064: 'syntax error in the query',
    mysql_1146: 'table does not exist',
    'mysql_1129 mysql_3955 mysql_4150': 'blocked after too many errors',
    'mysql_1251 mysql_1524': 'login plugin not supported',
    'mysql_1820 mysql_1862': 'password expired',
    mysql_3032: 'server is in offline mode',
    'mysql_3118 mysql_4151': 'account locked',
    mysql_3159: 'server requires TLS',
  },
  {
    'postgres_28P01 mysql_1045 mysql_1698': '用户名或密码错误',
    'postgres_28000 mysql_1130': '不允许此用户或主机登录',
    'postgres_3D000 mysql_1049': '数据库不存在',
    'postgres_42501 mysql_1044 mysql_1142 mysql_1227': '权限不足',
    'postgres_53300 mysql_1040 mysql_1135 mysql_1203': '没有空闲连接',
    mysql_1226: '账号已达到资源上限',
    'postgres_57P01 postgres_57P02 postgres_57P03 mysql_1053': '正在启动、停止或恢复',
    'postgres_53200 mysql_1041': '内存不足',
    postgres_08P01: '协议错误或连接池错误',
    mysql_1047: '节点尚不能处理查询',
    mysql_1064: '查询有语法错误',
    mysql_1146: '表不存在',
    'mysql_1129 mysql_3955 mysql_4150': '因错误过多而被封禁',
    'mysql_1251 mysql_1524': '不支持此登录插件',
    'mysql_1820 mysql_1862': '密码已过期',
    mysql_3032: '服务器处于离线模式',
    'mysql_3118 mysql_4151': '账号已锁定',
    mysql_3159: '服务器要求 TLS',
  },
)

/** Labels for the error codes that end in a status, such as `status_503`. */
const LABELS: Readonly<Record<string, string>> = {
  status: 'HTTP ',
  mysql: 'MySQL ',
  grpc: 'gRPC ',
  postgres: 'PostgreSQL ',
}

/**
 * Describes the error code of a health check, such as `HTTP 503` for `status_503`. Returns an
 * unknown code unchanged.
 */
export function describeCheckError(code: string): string {
  const text =
    checkErrorTexts()[code] ??
    code.replace(/^([a-z]+)_(?=[\dA-Z])/, (prefix, name: string) => LABELS[name] ?? prefix)
  const meanings = Object.entries(databaseErrorTexts())
  const meaning = meanings.find(([codes]) => codes.split(' ').includes(code))?.[1]
  return meaning === undefined ? text : `${text}: ${meaning}`
}

/** Appends the cause of the last failed check, if there is one, to the text of a reason. */
export function withCheckError(text: string, code: string | undefined): string {
  return code === undefined ? text : `${text} (${describeCheckError(code)})`
}
