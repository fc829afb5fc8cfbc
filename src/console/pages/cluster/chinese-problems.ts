import type { ProblemCode } from '../../../core/problems/problem-codes.ts'

/** What is wrong, what users notice, and the advice that precedes the problem's command. */
export type ProblemDescription = readonly [message: string, effect: string, advice: string]

/** A name in braces stands for that field of the problem. */
export const CHINESE_PROBLEMS: Readonly<Record<string, ProblemDescription>> = {
  no_quorum: [
    '集群失去多数派，多数节点恢复前无法写入。',
    '数据库域名可能返回 SERVFAIL；其他域名、读取和心跳不受影响。',
    '请启动已停止的节点。确认无法恢复后，才在剩余节点上运行：',
  ],
  data_lost: [
    'etcd 丢失了集群数据，{members} 上仍有副本。',
    '无法保存变更，数据库域名无法跟随故障转移。',
    '请在其中一个节点上以 root 恢复：',
  ],
  etcd_split: [
    '各节点的 etcd 数据不一致。',
    '某个节点确认的变更可能永远不会到达其他节点。',
    '请按 docs/operations/cluster-recovery.md 恢复集群。先在每台服务器上以 root 运行：',
  ],
  etcd_full: [
    'etcd 已用完配额，拒绝写入。',
    '无法保存变更，数据库域名无法跟随故障转移。',
    '请按 docs/operations/cluster-recovery.md 的“etcd is full”一节清理，最后运行：',
  ],
  etcd_refuses: [
    'etcd 拒绝 {members} 的登录或写入。',
    '这些节点无法保存变更，其结果可能过时。',
    '请更正 cluster.etcd_user 和 cluster.etcd_password_file 中的密码，然后重启 Cairn。如两者无误，请为该用户授权：',
  ],
  writes_stalled: [
    '{members} 的 etcd 是 leader，但写入持续超时。',
    '无法保存变更，数据库域名可能无法跟随故障转移。',
    '请检查该节点与其他节点之间的 MTU 和丢包，以及各节点的磁盘。要重新选举 leader，请在该节点上运行：',
  ],
  member_cannot_write: [
    '节点 {members} 无法使用 etcd，拒绝写入。',
    '其客户端无法保存变更，且可能得到过时的结果。',
    '请在该节点上查找原因：',
  ],
  member_unfit: [
    '节点 {members} 反复停顿，或收不到 etcd 的变更。',
    '其服务已交给状态正常的节点（如果有）。停顿持续期间，该节点上已停止的客户端可能仍留在 DNS 中。',
    '请检查该节点是否有程序占用 CPU、CPU 配额不足、使用交换空间或与 etcd 失联。如短期内无法修复，请停止该节点的 Cairn。在该节点上查找原因：',
  ],
  member_behind: [
    '节点 {members} 的数据版本持续落后于集群。',
    '其客户端会得到过时的实例和配置。',
    '请检查该节点的磁盘和网络（包括 MTU），并查找原因：',
  ],
  member_starting: [
    '节点 {members} 正在启动。',
    '客户端暂时需要使用其他节点。',
    '可在该节点上查看进度：',
  ],
  member_down: [
    '节点 {members} 失联。',
    '优先访问该节点的客户端需要等待其他节点响应。',
    '请启动该主机，或在该节点上运行：',
  ],
  servers_cut: [
    '节点 {members} 仍在运行并写入 etcd，但与它的连接已中断。',
    '两个节点都看不到对方的新实例，并会保留对方已失效的实例。未知的服务域名返回 SERVFAIL。',
    '请修复两个节点之间的网络或防火墙。如果耗时较长，请只在其中一个节点上运行：',
  ],
  peer_lost: [
    '节点 {members} 与 {subjects} 失去联系。',
    '只要还有节点能连通双方，用户就不受影响。',
    '请检查节点之间的防火墙，并查看日志：',
  ],
  two_members: [
    '集群需要第三个节点才能承受故障。',
    '任一节点停止后，写入和数据库域名都会失败。',
    '请创建令牌，并在新主机上运行输出的命令：',
  ],
  etcd_down: [
    '{members} 的 etcd 失联。',
    '集群可承受的故障数减少。写入需要 leader 能连通多数节点。',
    '请确认各节点能连接其端口（通常为 2379 和 2380）。如数据已丢失，请移除后重新加入；否则在该节点上运行：',
  ],
  etcd_learner: [
    '{members} 的 etcd 尚未参与投票。',
    '该节点还不能帮助集群承受故障。',
    '如持续如此，请在该节点上查找原因：',
  ],
  etcd_nearly_full: [
    '{members} 的 etcd 即将用完配额。',
    'etcd 写满后将无法写入。',
    '请按 docs/operations/cluster-recovery.md 的“etcd is full”一节压缩，然后运行：',
  ],
  compaction_refused: [
    'etcd 增长很快且拒绝压缩，可能被写满。',
    'etcd 写满后将无法写入。',
    '请为 cluster.etcd_user 授予压缩权限：',
  ],
  certificate_expiring: [
    '{members} 的证书（{subjects}）即将到期。',
    '到期后将无法建立新连接。',
    '请更新证书：',
  ],
  certificate_expired: [
    '{members} 的证书（{subjects}）已过期。',
    '需要该证书的新连接会失败。',
    '请更新证书：',
  ],
  ca_key_missing: [
    '{members} 缺少 CA 私钥，无法更新证书。',
    '证书到期后该节点将失联。',
    '如首台主机已丢失，请更换 CA；否则在该主机上运行：',
  ],
  ca_replacement_unfinished: [
    '{members} 仍信任旧 CA。',
    '旧 CA 签发的证书仍然有效。',
    '所有节点都信任新 CA 后，请在这些节点上运行：',
  ],
  etcd_versions_apart: [
    '各节点的 etcd 版本相差过大：{subjects}。',
    '旧版 etcd 可能因新版写入的日志而崩溃。',
    '请在 {members} 上安装下一个次版本，并逐台运行：',
  ],
  versions_differ: [
    '各节点的版本不同：{subjects}。',
    '所有节点升级后才能使用新功能。',
    '请在每个节点上安装相同的软件包；如未使用软件包，请运行：',
  ],
  setting_differs: [
    '{members} 的设置 {subjects} 与其他节点不同。',
    '客户端从不同节点可能得到不同的结果。',
    '要保留这些节点的版本，请让其他节点逐个从其中之一同步。要放弃该版本，请在这些节点上以 root 运行：',
  ],
  tls_differs: [
    '各节点的 TLS 设置不同：{detail}。',
    '客户端在部分节点上可能连接失败或使用明文。',
    '请统一 access.require_tls 并重启。缺少证书的节点请先运行：',
  ],
  zone_differs: [
    '{members} 的区域 {subjects} 与其他节点不同。',
    '客户端从不同节点可能得到不同的结果。',
    '要保留这些节点的版本，请让其他节点逐个从其中之一同步。要放弃该版本，请在这些节点上以 root 运行：',
  ],
  floating_address_unheld: [
    '没有在线节点持有浮动地址 {subjects}。',
    '发往该地址的 DNS 查询会失败。',
    '请在每个节点上查找原因：',
  ],
  floating_address_shared: [
    '{members} 同时持有浮动地址 {subjects}。',
    '到该地址的连接可能中断。',
    '请放行节点之间的 VRRP。使用 firewalld 时：',
  ],
  keepalived_down: [
    '{members} 未运行 keepalived，无法接管 {subjects}。',
    '只剩该节点时，浮动地址将不可用。',
    '请安装 keepalived，或按 cairn-keepalived 的日志排除故障，然后在该节点上运行：',
  ],
  disk_full: [
    '{members} 的磁盘已满。',
    '该服务器无法保存变更，但仍响应 DNS 查询和心跳。',
    '请清理磁盘空间，但不要删除数据文件。查看磁盘：',
  ],
  disk_low: [
    '{members} 的磁盘只剩 {detail}。',
    '磁盘写满后将无法保存变更。',
    '请清理磁盘空间，但不要删除数据文件。查看磁盘：',
  ],
  conntrack_nearly_full: [
    '{members} 的内核连接跟踪表（共 {detail} 条）即将用满。',
    '用满后，内核可能丢弃新的连接、DNS 查询和健康检查。',
    '请在该主机上提高上限，并写入 /etc/sysctl.d：',
  ],
  not_ready: [
    '{members} 尚未就绪：{detail}',
    '负载均衡器会把客户端转到其他服务器（如果有）。',
    '请等待，或在该节点上查看进度：',
  ],
  dns_failing: [
    '{members} 的 DNS 故障：{detail}',
    '发往该服务器的部分或全部 DNS 查询得不到响应。',
    '请检查该节点的防火墙，并查找原因：',
  ],
  registry_full: [
    '{members} 的注册表已达到 {subjects}。',
    '新的服务和实例会被拒绝，已有的不受影响。',
    '请调高该设置并重启，或查找误注册的客户端：',
  ],
  overloaded: [
    '{members} 过载：CPU 时间或文件描述符不足，无法及时读取请求。',
    '请求会超时。存活的实例不会被移除，但已停止的实例也可能保留。',
    '请在该节点上查找占用 CPU 的程序或请求过多的客户端；若文件描述符不足，请调高 LimitNOFILE：',
  ],
  requests_failing: [
    '发往 {members} 的请求持续失败：{detail}',
    '部分客户端无法连接、注册或发布。',
    '请在该节点上查找原因：',
  ],
  entries_unreadable: [
    '{members} 有 {detail} 条存储记录无法读取。',
    '这些记录中的服务、配置或账号会缺失。',
    '如果它们由更新的版本写入，请升级。列出这些记录：',
  ],
  credentials_expired: [
    '{detail} 上的客户端持续使用 {subjects} 已过期的令牌或密钥。',
    '该应用无法注册，也收不到变更。',
    '请重启该应用；如果它使用密钥，请先更换。查看被拒绝的请求：',
  ],
  credentials_outdated: [
    '{detail} 上的客户端仍在使用 {subjects} 的旧密码或旧密钥。',
    '该应用无法注册、订阅或读取配置。',
    '请使用有效凭证重启这些应用。查看被拒绝的请求：',
  ],
  tls_clients_refused: [
    '{detail} 上的客户端持续以明文连接 {members}，已被拒绝。',
    '这些客户端无法注册，也收不到变更。',
    '请按 docs/operations/tls.md 改用 TLS。查看被拒绝的请求：',
  ],
  sso_role_empty: [
    'oidc.roles 中的这些角色没有任何权限：{detail}。',
    '用户可以登录，但不会从该角色获得权限。',
    '请更正角色名（如 admin 或 writer@public），或为其添加权限。参见：',
  ],
  namespace_unmatched: [
    '{members} 上的 {subject} 中有条目未生效：{detail}。',
    '该条目不起作用。拼写错误的视图不会隐藏任何名称。',
    '请更正或删除该条目，或添加该命名空间。列出命名空间：',
  ],
  network_refused: [
    '{detail} 中的客户端向 {members} 查询服务，已被拒绝。',
    '这些客户端收到 REFUSED，无法解析服务。',
    '如果它们属于你的站点，请将其网络加入 dns.recursion_allow 或视图，然后运行：',
  ],
  network_limited: [
    '{members} 的限速丢弃了来自 {detail} 的查询，而所查域名是存在的。',
    '这些客户端的部分查询会变慢或失败。',
    '如果它们属于你的站点，请将其网络加入 dns.rrl_exempt，然后运行：',
  ],
  start_blocked: [
    '{members} 上的 Cairn 将无法再次启动：{detail}',
    '服务器仍使用已加载的内容运行，重启后将无法恢复。',
    '请勿重启。请更正该文件并确保服务用户可读（证书请用 cairn tls install），然后运行：',
  ],
  certificate_refused: [
    '{members} 拒绝了新的证书文件：{detail}',
    '服务器继续使用之前的证书，该证书终将过期。除集群证书外，重启后仍使用之前的证书。',
    '请更正该文件，然后运行：',
  ],
  zones_unreadable: [
    '{members} 无法列出区域目录：{detail}',
    '未加载区域中的域名会被转发或拒绝。',
    '请创建该目录或确保服务用户可读，然后运行：',
  ],
  config_unencrypted: [
    '加密配置 {subjects} 已被明文覆盖。',
    '其中的机密在磁盘、备份和 HTTP 响应中均可直接读取。',
    '请用带加密插件的客户端重新发布，或回滚。查看历史版本：',
  ],
  instances_merged: [
    '有客户端以不同的元数据多次注册 {subjects} 的同一地址。',
    'Nacos 客户端只会得到最后一条，部分调用方可能找不到提供者。',
    '请为每个协议使用单独的端口。查看已列出的实例：',
  ],
  crash_loop: [
    '{members} 上的 Cairn 最近崩溃了 {detail} 次。',
    '每次重启期间，发往该服务器的查询和请求都会失败。',
    '请在该节点上查找原因：',
  ],
  forwarding_failing: [
    '{members} 上的转发查询持续失败：{detail}',
    '部分转发的域名只能得到过期的缓存结果或 SERVFAIL。',
    '请调高所述限制并重启，或在该节点上查找原因：',
  ],
  forwarding_down: [
    '上游 DNS 服务器 {subjects} 在 {members} 上不可用（{detail}），且没有其他上游可用。',
    '转发的域名只能得到过期的缓存结果或 SERVFAIL。',
    '请修复该服务器（若 dnsmasq 形成转发环路，请设置 local=/域名/），或修改相应的设置：',
  ],
  upstream_down: [
    '上游 DNS 服务器 {subjects} 在 {members} 上不可用（{detail}）。',
    '转发的域名仍可通过其他上游解析。',
    '请修复该服务器，或修改相应的设置：',
  ],
  zone_unserved: [
    '{members} 没有 {subjects} 的有效版本，无法提供该区域。',
    '该文件中的名称无法解析。',
    '请修正或删除区域文件。列出错误：',
  ],
  records_unserved: [
    '{members} 无法提供已存储的 DNS 记录：{detail}',
    '这些名称缺失，或仍返回旧值。',
    '请增大 dns.table_bytes 或删除记录。列出记录：',
  ],
  records_hidden: [
    '{members} 上的区域 {subjects} 遮蔽了 {detail} 个名称的已存储记录。',
    'DNS 使用该区域应答，忽略已存储的记录。',
    '如果该域是 dns.zone，请让服务改用子域；如果来自区域文件，请删除该文件或这些记录。列出记录：',
  ],
  alias_broken: [
    '客户端正在查询形成循环或没有目标的别名：{detail}。',
    '客户端解析不到这些别名的地址。',
    '请恢复目标，或者修改、删除别名。查看目标：',
  ],
  deleted_in_use: [
    '客户端仍在查询已删除的名称：{detail}。',
    '这些客户端解析不到地址。',
    '请重新添加它的实例或记录，或者停止这些客户端。cairn record history NAME 显示记录原来的内容。对于服务：',
  ],
  delegation_unforwarded: [
    '客户端正在查询没有转发规则的委派域：{detail}。',
    '以 Cairn 为解析器的主机无法解析这些域名。',
    '请在 dns.forward_zones 中为每个域添加规则。查看其域名服务器：',
  ],
  zone_unfinished: [
    '区域 {subjects} 的导入尚未完成。',
    '该区域暂不提供服务。',
    '如导入已中断，请重新导入。放弃导入：',
  ],
  update_key_rejected: [
    '{members} 持续拒绝使用密钥 {subjects} 的 DNS 更新：{detail}',
    '该客户端的记录无法创建、修改或删除。',
    '请修正客户端的密钥或时钟，或更换密钥。查看密钥及其限制：',
  ],
  zone_serial_unchanged: [
    '{members} 上的区域 {subjects} 已修改，但序列号没有超过 {detail}。',
    '辅服务器继续返回旧记录。',
    '请增大序列号。查看随后的区域传送：',
  ],
  secondary_differs: [
    '辅服务器没有跟随区域 {subjects}。序列号：{detail}',
    '其客户端得到的记录与 Cairn 的不同，或得不到记录。',
    '若辅服务器的序列号更大，请先保存只有它才有的记录，再增大序列号；否则请检查其 NOTIFY 和区域传送：',
  ],
  secondary_rejected: [
    '{members} 持续拒绝辅服务器 {subjects} 的请求：{detail}',
    '该辅服务器返回旧记录，直到其区域副本过期。',
    '请修正辅服务器的配置，并让其重新传送区域。查看拒绝记录：',
  ],
  signatures_expiring: [
    '{members} 上 {subjects} 的 DNSSEC 签名将于 {detail} 过期。',
    '签名过期后，验证型解析器将返回 SERVFAIL。',
    '请增大序列号并重新签名。检查新文件：',
  ],
  signatures_expired: [
    '{members} 上 {subjects} 的 DNSSEC 签名已于 {detail} 过期。',
    '验证型解析器返回 SERVFAIL。',
    '请增大序列号并重新签名。检查新文件：',
  ],
  zone_broken: [
    '{members} 上 {subjects} 的区域文件有错误。',
    '如有上一个有效版本，DNS 会继续使用。',
    '请列出并修正错误：',
  ],
  checks_cut_off: [
    '{members} 的健康检查收不到被检查主机的响应。',
    'DNS 可能返回已故障的实例。',
    '请检查该节点的网络：',
  ],
  clients_cut_off: [
    '{members} 的多数客户端停止了心跳且无法连通。',
    '这些实例已标记为不健康，移除最多推迟十分钟。',
    '请检查该节点的网络：',
  ],
  backup_overdue: [
    '{members} 缺少最近一次定时备份。',
    '恢复时将丢失上次备份之后的所有变更。',
    '请在该节点上查找原因：',
  ],
  member_duplicated: [
    '最近五分钟内有两个进程以成员 {subjects} 的身份运行。',
    '注册可能延迟到达各成员，应答可能不一致。',
    '请在使用磁盘副本的主机上运行：',
  ],
  member_outdated: [
    '{members} 的磁盘没有空间，无法跟随集群。',
    '该成员使用过期数据应答 DNS，且未就绪。',
    '请释放空间，或停止该主机上的 Cairn。查找磁盘：',
  ],
  etcd_yaml_outdated: [
    '{members} 的 etcd 会拒绝从新 IPv6 地址连接的节点。',
    '主机获得新的 IPv6 地址后，集群可能失去多数派。',
    '无需重启。请在这些节点和见证节点（如有）上运行：',
  ],
  join_unfinished: [
    '{members} 加入集群失败，仍在单机运行。',
    '该服务器使用自己的数据应答，而不是集群的数据。',
    '请重新运行 cairn cluster join。如需保持单机，请运行：',
  ],
  metrics_key_refused: [
    '有请求使用已吊销或未知的密钥读取 {members} 的指标。',
    '采集端得不到指标，无法对新的故障告警。',
    '请为 Prometheus 生成带新密钥的任务：',
  ],
  bridge_disconnected: [
    '桥接 {subjects} 连接中断：{detail}',
    '两个注册中心之间无法同步变更。',
    '请在 {members} 上查找原因：',
  ],
  bridge_incomplete: [
    '桥接 {subjects} 同步不完整。',
    '部分服务或配置缺失或已过时。',
    '请在 {members} 上列出错误：',
  ],
  webhook_failing: [
    'Webhook {subjects} 发送失败：{detail}',
    '通知将排队等待，直到 Webhook 恢复。',
    '请修复接收端，然后运行：',
  ],
  webhook_disabled: [
    'Webhook {subjects} 在 {members} 上已停用：{detail}',
    '该服务器不会向此 Webhook 发送通知。',
    '请允许服务器的运行用户读取该文件，然后运行：',
  ],
  host_down: [
    '主机 {subjects} 已没有健康实例，影响 {detail} 个服务。',
    '在其他主机上没有健康实例的服务已故障。',
    '请检查该主机及其网络。查看实例的故障经过：',
  ],
  monitor_rejected: [
    '{services} 的健康检查无法登录 {subjects}。',
    '故障转移到该服务器后，主库域名将没有地址。',
    '除非该数据库已封禁本机，否则请在该数据库上修正检查账号。查看错误：',
  ],
  monitor_blocked: [
    '{subjects} 已封禁 {services} 的健康检查所在的主机。',
    'Cairn 无法读取该服务器的角色，Cairn 所在主机上的任何程序也无法登录。',
    '请排查本机上只连接而不登录的 TCP 检查或其他程序。如需解除封禁，请在该数据库上清空主机缓存：',
  ],
  replica_source_unknown: [
    'Cairn 无法判断 {subjects} 从 {services} 的哪台服务器复制。',
    '切回原主库后，主库域名可能一直没有地址，直到手动指定主库。',
    '请授予检查账号查看复制状态的权限，并让从库使用服务中列出的地址指定复制源。查看这些地址：',
  ],
  superseded_lacks_writes: [
    '{services} 的服务器 {subjects} 缺少上一个主库 {detail} 的事务。',
    '主库域名没有地址。将被取代的服务器指定为主库会丢失这些写入。',
    '要切回 {detail}，请停止它的复制并将它设为可写。比较这些服务器：',
  ],
  replica_broken: [
    '{services} 的从库 {subjects} 未跟随主库（{detail}）。',
    '从该服务器会读到旧数据；故障转移到该服务器将丢失写入。',
    '请修复其复制，或从主库重建。比较各服务器：',
  ],
  replica_superseded: [
    '{services} 的 {subjects} 未跟随主库，仍处于被取代状态（{detail}）。',
    '从库域名不返回该服务器；故障转移到该服务器后，主库域名将没有地址。',
    '若复制正常，请授予检查账号查看复制状态的权限；否则请修复或重建。比较各服务器：',
  ],
  monitor_lacks_grant: [
    '{services} 的健康检查看不到 {subjects} 的复制状态。',
    '故障转移后，DNS 可能返回未在复制的旧主库。',
    '请将 USER 替换为检查账号，在主库上运行：',
  ],
  host_still_drained: [
    '{services} 在已摘流的主机 {subjects} 上注册已超过一天。',
    '该实例不会获得流量，但此地址可能已分配给新的机器。',
    '如果维护仍在进行，请再次对主机摘流。如果维护已结束，或地址已属于其他机器：',
  ],
  check_overruled: [
    '{services} 对 {subjects} 的健康检查在 {members} 上失败，在其他节点上通过：{detail}',
    '能访问这些实例的节点故障后，这些实例将从 DNS 中移除。',
    '请在防火墙和访问规则中放行 {members}。查看检查结果：',
  ],
  check_target_shared: [
    '{services} 的健康检查无法区分 {subjects} 与同一主机上的其他实例。',
    '只要另一个实例通过检查，已故障的实例就会留在 DNS 中。',
    '请用 check_port 或元数据 health.port 为每个实例指定各自的检查端口。查看实例：',
  ],
  instances_busy: [
    '{services} 似乎已过载，因此 {subjects} 虽未通过健康检查，仍继续接收流量：{detail}',
    '请求变慢或失败。此时挂起的实例最多会保留一分钟。',
    '请增加实例或降低负载。查看检查结果：',
  ],
  instances_unchecked: [
    '{services} 对 {subjects} 的健康检查无法执行：{detail}',
    '这些实例保留原有健康状态，DNS 可能返回已故障的实例。客户端也可能无法解析其主机名。',
    '请修复主机名，或 Cairn 主机的解析器和路由。查看检查结果：',
  ],
} satisfies Record<ProblemCode, ProblemDescription>
