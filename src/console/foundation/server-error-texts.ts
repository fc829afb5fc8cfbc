/**
 * The translations of the server's messages, which are English. The first template that matches
 * applies. Each `*` matches any text, which the translation inserts as `$1`, `$2` and so on.
 */
export const SERVER_MESSAGES: readonly (readonly [template: string, chinese: string])[] = [
  ['*since you read it*', '内容已被其他人修改或删除，未做任何更改。'],
  ['the config has changed; nothing was promoted', '配置已被其他人修改，未全量发布。'],
  ['the formal release has changed since*', '灰度开始后正式版本已被修改，未全量发布。'],
  ['the write conflicts with concurrent changes*', '与其他修改冲突，请重试。'],
  [
    'the change was stored, but this member has not applied it yet',
    '修改已保存，但此节点尚未生效。',
  ],
  ['"*" is not a valid address', '“$1”不是有效的地址。'],
  ['"*" is not a DNS name: *', '“$1”不是有效的域名，只能包含字母、数字、连字符、下划线和点。'],
  ['* cannot coexist with other data (*)', '$1 不能与其他记录（$2）共存。'],
  ['* is a second CNAME at this name', '$1：一个名称只能有一条 CNAME 记录。'],
  ['the reverse record of * already points to *', '$1 的反向解析已指向 $2'],
  ['* is in the zone file of *, which would hide it*', '$1 属于区域文件 $2，请修改或导入该文件。'],
  ['* is in *, which Cairn generates from its services*', '$1 属于服务区域 $2，请使用其他名称。'],
  ['you may not change the DNS records of *', '没有修改此名称的权限：$1'],
  [
    'DNS records are locked, because*',
    '认证曾在网络上关闭，DNS 记录已锁定。请在服务器上运行 sudo cairn auth enable 或 sudo cairn record unlock。',
  ],
  [
    'this server makes no zone key, because*',
    '认证曾在网络上关闭，无法创建密钥。请在服务器上运行 sudo cairn auth enable 或 sudo cairn record unlock。',
  ],
  ['the key * exists, and keeps its secret', '密钥 $1 已存在，其内容保持不变。'],
  ['"*" is not a key name*', '“$1”不是有效的密钥名称，请使用 dhcp 这样的域名。'],
  ['dns.tsig_keys has a key named *: choose another name', 'dns.tsig_keys 中已有密钥 $1。'],
  ['* matches no name in *: write it in full', '$1 不匹配 $2 中的任何名称，请写出完整名称。'],
  ['user * already exists', '用户 $1 已存在。'],
  ['user * does not exist', '用户 $1 不存在。'],
  [
    '* is the last administrator who can log in*',
    '$1 是最后一个可登录的管理员，请先添加其他管理员。',
  ],
  ['too many password changes*', '修改密码过于频繁，请一分钟后重试。'],
  ['namespaceId [*] already exist.', '命名空间 $1 已存在。'],
  ['in DNS, * already stands for the namespace *', '在 DNS 中，$1 已代表命名空间 $2。'],
  ['a DNS alias must be *', 'DNS 别名最多 63 个字符，只能包含字母、数字和位于中间的单个连字符。'],
  ['the DNS alias * is reserved', 'DNS 别名 $1 是保留名称。'],
  ['* is the DNS alias of the namespace *: use that ID', '$1 是命名空间 $2 的 DNS 别名。'],
  [
    'the namespace has services whose DNS names use *: *',
    '仍有服务的域名使用 $1，请先删除此别名。',
  ],
  ['the service has no canary', '此服务没有灰度。'],
  ['the canary has no healthy instance*', '灰度没有健康实例，未做任何更改。'],
  ['the service has no other instances*', '此服务没有其他实例，未做任何更改。'],
  [
    'without the split, both versions *',
    '删除分流后两个版本都会获得流量。请先停止或摘除另一版本。',
  ],
  ['namespace * does not exist', '命名空间 $1 不存在。'],
  ['config * does not exist', '配置 $1 不存在。'],
  ['the config has no *', '此灰度已结束。'],
  ['webhook * does not exist', 'Webhook $1 不存在。'],
  ['the service does not exist', '服务不存在。'],
  ['specified service * already exists!', '服务 $1 已存在。'],
  ['instance not found', '实例不存在。'],
  ['no such service', '服务不存在。'],
  [
    '* is imported by bridge.*: change it in the remote registry*',
    '$1 由桥接 $2 导入，请在远端注册中心修改。',
  ],
  ['*: change it at *', '此配置由桥接同步，请在 $2 修改。'],
  ['*: use another name, or remove it there first', '此域名已被其他服务使用，请换一个名称。'],
  ["to change a health check's TLS options*", '修改 TLS 选项时需要重新输入密码。'],
  ['the service has no route that selects by role', '此服务没有按角色选择实例的路由。'],
  ['Patroni decides who leads*', '主库由 Patroni 决定，请使用 patronictl switchover。'],
  ['* is not a checked instance of the service', '$1 不是此服务中受检查的实例。'],
  ['* is a replica, and Cairn does not promote*', '$1 是从库。Cairn 不会提升从库，请先自行提升。'],
  ['* has already named *; to replace it*', '$1 已指定 $2 为主库。'],
  ['* is the working primary*', '$1 是正常工作的主库。'],
  ['the limit of * has been reached*', '已达到数量上限（$1）。'],
  ['the config history is full*', '配置历史已满，正在清理旧版本，请重试。'],
  ['internal error', '服务器内部错误，详情见服务器日志。'],
]

const BY_STATUS: Readonly<Record<number, string>> = {
  400: '输入无效',
  404: '对象不存在',
  409: '与当前状态冲突，未做任何更改',
  413: '超出大小或数量上限',
  429: '请求过于频繁，请稍后重试',
  503: '服务器暂时无法处理，请稍后重试',
  504: '请求超时，修改可能已生效',
}

/** Translates a server's message. An unknown message is quoted after the meaning of its status. */
export function inChinese(status: number, message: string): string {
  // The console's own errors are already translated.
  if (/^\p{Script=Han}/u.test(message)) return message
  for (const [template, chinese] of SERVER_MESSAGES) {
    const parts = template.split('*').map((part) => part.replaceAll(/[.[\]]/g, '\\$&'))
    const pattern = new RegExp(`^${parts.join('(.*)')}$`, 's')
    if (pattern.test(message)) return message.replace(pattern, chinese)
  }
  return `${BY_STATUS[status] ?? '服务器出错'}（服务器原文：${message}）`
}
