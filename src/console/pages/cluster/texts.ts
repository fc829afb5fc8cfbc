import { defineTexts, locale, number, plural } from '../../i18n.ts'

/** Joins names as `a, b or c`. */
function either(names: readonly string[]): string {
  return new Intl.ListFormat(locale(), { type: 'disjunction' }).format(names)
}

/** Joins names as `a, b and c`. */
function all(names: readonly string[]): string {
  return new Intl.ListFormat(locale()).format(names)
}

export const clusterTexts = defineTexts(
  {
    title: 'Cluster',
    onlyAdmins: 'Only administrators can view cluster members.',
    allHealthy: (count: number) =>
      count === 2 ? 'Both members are healthy' : `All ${number(count)} members are healthy`,
    degraded: (names: readonly string[]) =>
      names.length === 1
        ? `Member ${all(names)} is degraded`
        : `Members ${all(names)} are degraded`,
    unreachable: (names: readonly string[]) =>
      names.length === 1
        ? `Member ${all(names)} is unreachable`
        : `Members ${all(names)} are unreachable`,
    noMajority: 'No quorum: a majority of members is unreachable',
    isFull: 'etcd is out of space',
    stillWorks:
      'DNS, heartbeats and ephemeral instance registration still work. Configs cannot be changed.',
    mayStop: (names: readonly string[]) => `Only ${either(names)} can be stopped safely.`,
    noneMayStop:
      'Do not stop another member: the cluster would lose quorum and could not save changes.',
    start: (names: readonly string[]) => `Start ${either(names)}.`,
    noDataLost: 'No data has been lost.',
    ifUnrecoverable: 'If the data on the unreachable members is unrecoverable, run:',
    freeSpace: 'Free up space in etcd.',
    freeSpaceHelp: 'See "etcd is full" in docs/operations/cluster-recovery.md.',
    member: (name: string) => `Member ${name}`,
    roles: {
      leader: 'leader',
      follower: 'follower',
      candidate: 'no leader',
      learner: 'catching up',
    },
    states: { up: 'Up', starting: 'Starting', silent: 'Unreachable' },
    partlyDown: (isServerUp: boolean): string =>
      isServerUp ? 'etcd unreachable' : 'Cairn unreachable',
    address: 'Address',
    queryRate: 'DNS queries per second',
    responsibleFor: 'Checks health of',
    owned: (services: number, instances: number) =>
      `${plural(services, 'service', 'services')}, ${plural(instances, 'instance', 'instances')}`,
    lag: 'Replication lag',
    changes: (count: number) => plural(count, 'change', 'changes'),
    data: 'Data size',
    free: 'Free disk space',
    certificate: 'Certificate expires',
    runningSince: 'Running since',
    warnings: {
      disk: (names: readonly string[]) => `Low disk space on ${all(names)}`,
      certificate: (names: readonly string[]) => `A certificate on ${all(names)} expires soon`,
    },
    noContact: (name: string, others: readonly string[]) =>
      `Member ${name} has lost contact with ${all(others)}`,
    witness: 'Witness (etcd only)',
    update: 'Upgrade or restart order',
    oneByOne: 'one member at a time',
    safeNow: 'safe to restart now',
    after: (name: string) => `after ${name} is back up`,
    copyCommand: 'Copy command',
    tooFew: 'While one of two members restarts, changes cannot be saved. Add a third first.',
    notNow: 'Do not restart any member until all members are up.',
    events: 'Recent events',
    noEvents: 'No member has been unreachable recently.',
    changeMembers: 'Manage members',
    runOn: 'run as root on any member',
    add: 'Add a member',
    remove: 'Remove a member',
    replaceCa: 'Replace the CA',
    standalone: 'Standalone mode',
    standaloneNote:
      'No failover: if this server stops, DNS is unavailable. ' +
      'A three-member cluster tolerates one failure.',
    createCluster: 'Create a three-member cluster',
    install: 'Install Cairn on two more hosts, and etcd on all three',
    init: 'Make this server a cluster of one',
    token: 'Create a token for each new member',
    join: 'On each new host, run the command that was printed for it',
  },
  {
    title: '集群管理',
    onlyAdmins: '只有管理员可以查看节点。',
    allHealthy: (count) => `${number(count)} 个节点全部正常`,
    degraded: (names) => `节点 ${all(names)} 异常`,
    unreachable: (names) => `节点 ${all(names)} 失联`,
    noMajority: '多数节点失联',
    isFull: 'etcd 的存储空间已满',
    stillWorks: 'DNS 解析、心跳和临时实例注册不受影响，暂时无法修改配置。',
    mayStop: (names) => `目前只有 ${either(names)} 可以安全停机。`,
    noneMayStop: '请勿再停止其他节点，否则集群将失去多数派，无法保存变更。',
    start: (names) => `请启动 ${either(names)}。`,
    noDataLost: '数据没有丢失。',
    ifUnrecoverable: '如果这些节点的数据无法恢复，请运行：',
    freeSpace: '请清理 etcd 空间。',
    freeSpaceHelp: '操作步骤见 docs/operations/cluster-recovery.md 的“etcd is full”一节。',
    member: (name) => `节点 ${name}`,
    roles: { leader: 'Leader', follower: 'Follower', candidate: '选举中', learner: '同步中' },
    states: { up: '在线', starting: '启动中', silent: '失联' },
    partlyDown: (isServerUp) => (isServerUp ? 'etcd 失联' : 'Cairn 失联'),
    address: '节点地址',
    queryRate: 'DNS 每秒查询数',
    responsibleFor: '负责',
    owned: (services, instances) => `${number(services)} 个服务，${number(instances)} 个实例`,
    lag: '同步延迟',
    changes: (count) => `${number(count)} 项变更`,
    data: '数据大小',
    free: '磁盘剩余',
    certificate: '证书有效期至',
    runningSince: '启动时间',
    warnings: {
      disk: (names) => `${all(names)} 的磁盘空间不足`,
      certificate: (names) => `${all(names)} 的证书即将到期`,
    },
    noContact: (name, others) => `节点 ${name} 与 ${all(others)} 失去联系`,
    witness: '见证节点（仅 etcd）',
    update: '升级或重启顺序',
    oneByOne: '逐个进行',
    safeNow: '现在可以安全重启',
    after: (name) => `等 ${name} 恢复后`,
    copyCommand: '复制命令',
    tooFew: '两个节点中任一个重启期间都无法保存变更，请先添加第三个节点。',
    notNow: '所有节点恢复在线之前，请勿重启任何节点。',
    events: '最近事件',
    noEvents: '最近没有节点失联。',
    changeMembers: '节点管理',
    runOn: '在任一节点上以 root 身份运行',
    add: '添加节点',
    remove: '移除节点',
    replaceCa: '更换 CA',
    standalone: '单机模式',
    standaloneNote: '没有故障转移：此服务器停止后 DNS 将不可用。三节点集群可容忍一个节点故障。',
    createCluster: '创建三节点集群',
    install: '在另外两台主机上安装 Cairn，并在三台主机上安装 etcd',
    init: '将本机转为单节点集群',
    token: '为每个新节点创建令牌',
    join: '在每台新主机上运行为其输出的命令',
  },
)
