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
    redis_error: 'Redis 错误',
    network_not_allowed: '服务器不允许连接此地址',
    too_many_on_host: '对此主机的检查过多',
    checks_disabled: '健康检查已关闭',
    busy: '服务器繁忙',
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
  return (
    checkErrorTexts()[code] ??
    code.replace(/^([a-z]+)_(?=[\dA-Z])/, (prefix, name: string) => LABELS[name] ?? prefix)
  )
}

/** Appends the cause of the last failed check, if there is one, to the text of a reason. */
export function withCheckError(text: string, code: string | undefined): string {
  return code === undefined ? text : `${text} (${describeCheckError(code)})`
}
