import type { InstanceJson } from '../../../api/services.ts'
import { defineTexts, number, plural } from '../../i18n.ts'

export const ownerTexts = defineTexts(
  {
    mark: (owners: string) => `service file: ${owners}`,
    shared: (owner: string) => `All instances come from the service file of ${owner}.`,
    warning: (owners: string) =>
      `Set by the service file of ${owners}. The next cairn apply overwrites changes made here.`,
  },
  {
    mark: (owners) => `服务文件：${owners}`,
    shared: (owner) => `所有实例均来自 ${owner} 的服务文件。`,
    warning: (owners) => `由 ${owners} 的服务文件管理。下次执行 cairn apply 会覆盖此处的修改。`,
  },
)

export const roleTexts = defineTexts<Readonly<Record<NonNullable<InstanceJson['role']>, string>>>(
  {
    primary: 'primary',
    replica: 'replica',
    superseded: 'superseded primary',
    contested: 'contested primary',
  },
  { primary: '主库', replica: '从库', superseded: '已被取代的主库', contested: '主库冲突' },
)

/** UI strings for creating and deleting services, adding instances and the service's settings. */
export const adminTexts = defineTexts(
  {
    createService: 'Create service',
    create: 'Create',
    serviceName: 'Service name',
    addresses: 'Addresses',
    addressesDetail: 'Leave this empty if the application registers itself with a Nacos client.',
    invalidAddress: (text: string) => `${text} is not HOST:PORT.`,
    sameNameTitle: (other: string) => `${other} already exists`,
    sameNameText: (name: string, dns: string) =>
      `DNS ignores case, so only one of the two services can have the name ${dns}. If you create ` +
      `${name}, either service may be left with a generated name that begins with h--.`,
    createAnyway: 'Create anyway',
    moreOptions: 'More options',
    group: 'Group',
    followPrimary: 'This is a replicated database: DNS returns only the primary',
    deleteService: 'Delete service',
    deleteTitle: (name: string) => `Delete ${name}?`,
    deleteText:
      'The settings and metadata of the service are also deleted. ' +
      'The service is recreated if an instance registers again.',
    deleteInstances: (count: number) =>
      `${plural(count, 'instance is', 'instances are')} removed from DNS ` +
      'immediately, without draining.',
    hasLiveInstances:
      'The service has ephemeral or imported instances, which would recreate it. ' +
      'Stop their applications first.',
    showCallers: 'Show all callers',
    delete: 'Delete',
    serviceDeleted: (name: string) => `Service ${name} deleted.`,
    addInstance: 'Add instance',
    addTitle: 'Add an instance',
    addDetail: 'The instance needs no client, and stays registered until you remove it.',
    add: 'Add',
    host: 'IP address or host name',
    port: 'Port',
    cluster: 'Cluster',
    isStandby: 'Standby: DNS returns it only if no other instance is healthy',
    instanceExists: (address: string) => `${address} is already registered.`,
    instanceAdded: (address: string) =>
      `${address} added. It stays out of DNS while its first health check is pending.`,
    addedDrained: (address: string) =>
      `${address} added. It is drained, and gets no traffic until it is returned to service.`,
    settings: 'Settings',
    grace: 'Grace',
    graceValue: (seconds: string) => `${seconds} s`,
    graceHint:
      'A drain waits this long if a caller may still keep the address: mainly after an A or AAAA ' +
      'lookup within that time.',
    graceWithSubscribers: 'It also waits if the service has a Java subscriber.',
    threshold: 'Protect threshold',
    thresholdField: 'Protect threshold (0 to 1)',
    thresholdDetail:
      'If the share of healthy instances falls to this value, unhealthy instances are returned ' +
      'too, so that the healthy ones are not overloaded.',
    editThreshold: 'Edit protect threshold',
    thresholdSaved: (value: number) => `Protect threshold set to ${number(value, 4)}.`,
    owners: 'Service files',
    ownedKeys: (keys: string) => `sets ${keys}`,
    addressOverrides: 'Overrides for future instances',
    none: 'none',
  },
  {
    createService: '创建服务',
    create: '创建',
    serviceName: '服务名',
    addresses: '地址',
    addressesDetail: '如果应用通过 Nacos 客户端自行注册，请留空。',
    invalidAddress: (text) => `${text} 不是“主机:端口”格式。`,
    sameNameTitle: (other) => `${other} 已存在`,
    sameNameText: (name, dns) =>
      `DNS 不区分大小写，两个服务中只有一个能使用域名 ${dns}。` +
      `如果创建 ${name}，其中一个服务将只有以 h-- 开头的自动生成的域名。`,
    createAnyway: '仍然创建',
    moreOptions: '更多选项',
    group: '分组',
    followPrimary: '这是主从数据库：DNS 只返回主库',
    deleteService: '删除服务',
    deleteTitle: (name) => `删除 ${name}？`,
    deleteText: '服务的设置和元数据会一并删除。实例再次注册时会重新创建此服务。',
    deleteInstances: (count) => `${number(count)} 个实例将不经摘流，立即从 DNS 中移除。`,
    hasLiveInstances: '此服务有临时实例或导入的实例，它们会重新创建服务。请先停止对应的应用。',
    showCallers: '查看全部调用方',
    delete: '删除',
    serviceDeleted: (name) => `${name} 已删除。`,
    addInstance: '添加实例',
    addTitle: '添加实例',
    addDetail: '该实例不需要客户端，手动移除前一直保留。',
    add: '添加',
    host: 'IP 或主机名',
    port: '端口',
    cluster: '集群',
    isStandby: '备用实例：仅在其他实例均不健康时由 DNS 返回',
    instanceExists: (address) => `${address} 已经注册。`,
    instanceAdded: (address) => `${address} 已添加。等待首次健康检查期间，DNS 不会返回它。`,
    addedDrained: (address) => `${address} 已添加。它处于摘流状态，恢复流量之前不会接收流量。`,
    settings: '设置',
    grace: '宽限期',
    graceValue: (seconds) => `${seconds} 秒`,
    graceHint:
      '仅当调用方可能仍缓存着地址时，摘流才等待这么久：主要是此时长内有过 A 或 AAAA 查询。',
    graceWithSubscribers: '服务有 Java 订阅者时也会等待。',
    threshold: '保护阈值',
    thresholdField: '保护阈值（0 到 1）',
    thresholdDetail: '健康实例的比例降到此值时，不健康实例也会被返回，以免压垮剩余的健康实例。',
    editThreshold: '编辑保护阈值',
    thresholdSaved: (value) => `保护阈值已设为 ${number(value, 4)}。`,
    owners: '服务文件',
    ownedKeys: (keys) => `管理 ${keys}`,
    addressOverrides: '对后续实例生效的覆盖',
    none: '无',
  },
)

/** UI strings for the details of an instance and the actions that need an explanation. */
export const detailTexts = defineTexts(
  {
    detailsOf: (address: string) => `Details of ${address}`,
    kind: 'Type',
    ephemeral: 'Ephemeral',
    persistent: 'Persistent',
    role: 'Database role',
    standby: 'standby',
    checkSkipped: 'check does not run',
    client: 'Client',
    httpClient: 'HTTP heartbeats',
    imported: (bridge: string) => `Imported by bridge ${bridge}`,
    lastHeartbeat: 'Last heartbeat',
    override: 'Override',
    addressScope: 'Also applies to later instances at this address.',
    checks: 'Health checks',
    host: 'Host',
    hostLink: 'Show all instances on this host',
    removeTitle: (address: string) => `Remove ${address}?`,
    removePersistent:
      'The instance leaves DNS immediately and does not register again. Its weight and metadata ' +
      'are deleted. To take it out of traffic temporarily, drain it instead.',
    removeEphemeral:
      'A running client registers the instance again. To remove it permanently, drain it and ' +
      'then stop the application.',
    heldTitle: (address: string) => `${address} cannot be removed`,
    heldText:
      'A connected gRPC client holds the instance, so it stays until that client stops. ' +
      'Draining removes it from DNS. Taking it offline also hides it from Nacos clients.',
    removeOverrideTitle: (address: string) => `Remove the override of ${address}?`,
    removeOverrideText: (values: string) => `The registered values replace these: ${values}`,
    offlineUntil: (time: string) =>
      `Stays offline until ${time}, even if the application restarts.`,
    reinstate: 'Reinstate',
    reinstateTitle: (address: string) => `Allow ${address} to be the primary again?`,
    reinstateText:
      'It may lack writes that the newer primary accepted. Stop or demote the newer primary ' +
      'first: if both claim the role, DNS returns neither until you choose one on this page.',
    reinstated: (address: string) => `${address} is no longer marked as superseded.`,
    madeStandby: (address: string) => `${address} is now a standby.`,
    madeRegular: (address: string) => `${address} is no longer a standby.`,
  },
  {
    detailsOf: (address) => `${address} 的详情`,
    kind: '类型',
    ephemeral: '临时实例',
    persistent: '持久化实例',
    role: '数据库角色',
    standby: '备用',
    checkSkipped: '未执行检查',
    client: '客户端',
    httpClient: 'HTTP 心跳',
    imported: (bridge) => `由桥接 ${bridge} 导入`,
    lastHeartbeat: '最近心跳',
    override: '覆盖',
    addressScope: '对此地址上后续注册的实例同样生效。',
    checks: '健康检查',
    host: '主机',
    hostLink: '查看此主机上的所有实例',
    removeTitle: (address) => `移除 ${address}？`,
    removePersistent:
      '该实例会立即从 DNS 中移除，且不会重新注册，权重和元数据一并删除。' +
      '如果只是暂时停用，请改用摘流。',
    removeEphemeral: '运行中的客户端会重新注册该实例。如需彻底移除，请先摘流，再停止应用。',
    heldTitle: (address) => `无法移除 ${address}`,
    heldText:
      '该实例的 gRPC 客户端仍保持连接，客户端停止前实例会一直保留。' +
      '摘流可将其从 DNS 中移除；下线后 Nacos 客户端也不再使用它。',
    removeOverrideTitle: (address) => `取消 ${address} 的覆盖？`,
    removeOverrideText: (values) => `以下值将恢复为注册时的值：${values}`,
    offlineUntil: (time) => `${time} 之前保持下线，应用重启也不受影响。`,
    reinstate: '恢复主库资格',
    reinstateTitle: (address) => `允许 ${address} 重新成为主库？`,
    reinstateText:
      '它可能缺少新主库已接受的写入。请先停止新主库或将其降为从库：' +
      '两者同时自称主库时，DNS 都不返回，直到你在此页面指定其中之一。',
    reinstated: (address) => `${address} 已不再标记为被取代。`,
    madeStandby: (address) => `${address} 已设为备用实例。`,
    madeRegular: (address) => `${address} 已不再是备用实例。`,
  },
)
