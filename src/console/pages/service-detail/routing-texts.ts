import { defineTexts, number } from '../../i18n.ts'

export const routingTexts = defineTexts(
  {
    rules: 'Routing rules',
    dnsOnly: 'Routing affects only DNS, because the service has dns.nacos_routing=false.',
    dnsAndNacos: 'Routing affects DNS and the instance lists of Nacos clients.',
    edit: 'Edit routing',
    startCanary: 'Start a canary',
    route: 'DNS returns',
    routes: {
      all: 'All healthy instances',
      primary: 'Only the database primary',
      custom: 'Instances that match a route',
    },
    customRoute: 'Route',
    routeHint:
      'A selector such as version=v2,cluster=HZ matches metadata, cluster or role. Separate ' +
      'fallbacks with semicolons; * matches all.',
    split: 'Canary (traffic split)',
    splitHint:
      'Each selector receives a fixed percentage of the lookups, and the other instances share ' +
      'the rest. Deleting a row gives its instances a full share; to stop a canary, ' +
      'roll it back. Lookups with _all. ignore any percentage above 0.',
    splitFields: {
      key: (row: number) => `Selector ${number(row)}`,
      value: (row: number) => `Percentage ${number(row)}`,
      remove: (row: number) => `Delete split part ${number(row)}`,
      keyHint: 'version=v2',
      valueHint: '%',
    },
    noSelectors:
      'The instances have no metadata that tells them apart. Give the canary instances metadata ' +
      'such as version=v2.',
    names: 'Extra DNS names',
    nameFields: {
      key: (row: number) => `Name ${number(row)}`,
      value: (row: number) => `Route of name ${number(row)}`,
      remove: (row: number) => `Delete name ${number(row)}`,
      keyHint: 'db-read',
      valueHint: 'role=replica;role=primary',
    },
    failOpen: 'If no instance is healthy',
    failOpenValues: {
      '': "Use the server's default",
      true: 'Return unhealthy instances',
      false: 'Return nothing',
    },
    minHealthy: 'Minimum of healthy instances',
    minHealthyHint:
      'A number, or a percentage such as 50%. Cairn refuses a change that leaves fewer in traffic.',
    superseded: 'Superseded primaries',
    shares: 'Share of DNS answers',
    preview: 'Resulting shares',
    standby: 'Standby',
    standbyOf: (address: string) => `Use ${address} as a standby`,
    standbyHint: 'DNS returns a standby only if no other instance is healthy.',
    noInstances: 'This service has no instances.',
    onlyFirst: (count: number) => `Only the first ${number(count)} instances are listed.`,
    returnsNothing: (name: string) => `${name} returns no instance.`,
    rolesUnknown: (name: string) =>
      `${name} selects by role. Its shares are known once the rule is saved and health checks ` +
      'have read the roles.',
    idlePart: (selector: string) => `No healthy instance receives the share of ${selector}.`,
    saved: 'Routing saved.',
  },
  {
    rules: '路由规则',
    dnsOnly: '路由只影响 DNS，因为该服务设置了 dns.nacos_routing=false。',
    dnsAndNacos: '路由同时影响 DNS 和 Nacos 客户端的实例列表。',
    edit: '编辑路由',
    startCanary: '开始灰度',
    route: 'DNS 返回',
    routes: { all: '所有健康实例', primary: '仅数据库主库', custom: '匹配路由的实例' },
    customRoute: '路由',
    routeHint:
      '选择器（如 version=v2,cluster=HZ）可匹配元数据、cluster 或 role。' +
      '后备选择器用分号分隔，* 匹配全部。',
    split: '灰度（按比例分流）',
    splitHint:
      '每个选择器获得固定比例的解析，剩余比例由其他实例分担。' +
      '删除一行会让其实例获得完整份额；如需停止灰度，请使用回滚。' +
      '带 _all. 前缀的解析会忽略大于 0 的比例。',
    splitFields: {
      key: (row) => `选择器 ${number(row)}`,
      value: (row) => `百分比 ${number(row)}`,
      remove: (row) => `删除分流规则 ${number(row)}`,
      keyHint: 'version=v2',
      valueHint: '%',
    },
    noSelectors: '各实例没有可区分的元数据。请先为灰度实例添加元数据，例如 version=v2。',
    names: '附加域名',
    nameFields: {
      key: (row) => `域名 ${number(row)}`,
      value: (row) => `域名 ${number(row)} 的路由`,
      remove: (row) => `删除域名 ${number(row)}`,
      keyHint: 'db-read',
      valueHint: 'role=replica;role=primary',
    },
    failOpen: '没有健康实例时',
    failOpenValues: { '': '使用服务器默认设置', true: '兜底返回不健康实例', false: '不返回实例' },
    minHealthy: '健康实例下限',
    minHealthyHint:
      '填写数量或百分比（如 50%）。若变更后接收流量的健康实例少于此值，Cairn 将拒绝。',
    superseded: '已被取代的主库',
    shares: '解析占比',
    preview: '生效后的占比',
    standby: '备用',
    standbyOf: (address) => `将 ${address} 设为备用实例`,
    standbyHint: '仅在其他实例均不健康时，DNS 才会返回备用实例。',
    noInstances: '此服务没有实例。',
    onlyFirst: (count) => `仅显示前 ${number(count)} 个实例。`,
    returnsNothing: (name) => `${name} 不返回任何实例。`,
    rolesUnknown: (name) =>
      `${name} 按角色选择实例。保存规则且健康检查读取到角色后，才能得出占比。`,
    idlePart: (selector) => `没有健康实例承接 ${selector} 的流量。`,
    saved: '路由已保存。',
  },
)
