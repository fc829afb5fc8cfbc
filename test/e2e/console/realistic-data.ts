import { NacosApi } from '../../support/nacos-api.ts'

// Data as Dubbo and Spring Cloud clients register it, for browser tests. All addresses are on
// loopback, so a server with health checks may load it too.

/** A Dubbo provider name of 95 characters, without a space or hyphen at which a line can break. */
export const DUBBO_SERVICE =
  'providers:com.example.fulfilment.settlement.api.InternationalOrderSettlementService:1.0.0:green'
/** A Spring Cloud service with ephemeral instances in the clusters HZ and SH. */
export const SPRING_SERVICE = 'order-service'
/** A service with one healthy and one unhealthy persistent instance, in `PRODUCTION` only. */
export const DATABASE_SERVICE = 'prod-db'
export const LONG_GROUP = 'FULFILMENT_SETTLEMENT_PLATFORM_GROUP'
/** A config in `LONG_GROUP` with two versions, tags and a Chinese description. */
export const LONG_CONFIG =
  'com.example.fulfilment.settlement.internationalordersettlement.datasource.production.yaml'
/** A host with instances of `DUBBO_SERVICE` and `SPRING_SERVICE`. */
export const SHARED_HOST = '127.101.202.11'

export const PRODUCTION = {
  id: '7f3c9a52-1b6e-4d08-9c41-e5a2b8d7f610',
  name: 'production',
  description: '生产环境：杭州和上海两个机房，所有变更必须经过审批并在低峰期执行',
} as const
export const STAGING = {
  id: 'c41d8e07-52af-4b93-a6d2-0f9e3b7c1a85',
  name: 'international_fulfilment_settlement_preproduction',
  description: '国际履约结算预发布环境，数据每天凌晨从生产环境脱敏同步',
} as const

/** Keeps an ephemeral instance healthy for an hour without heartbeats. */
const LONG_LEASE = {
  'preserved.heart.beat.timeout': '3600000',
  'preserved.ip.delete.timeout': '3600000',
}
const SPRING_METADATA = {
  'preserved.register.source': 'SPRING_CLOUD',
  'management.endpoints.web.base-path': '/actuator',
  IPv6: '[2001:db8:85a3:8d3:1319:8a2e:370:7348]',
  version: '2.14.3-SNAPSHOT',
  owner: '交易平台组',
  ...LONG_LEASE,
}
const DUBBO_METADATA = {
  application: 'international-order-settlement',
  interface: 'com.example.fulfilment.settlement.api.InternationalOrderSettlementService',
  methods: 'createSettlement,cancelSettlement,querySettlementByOrderNumber,reconcileSettlements',
  dubbo: '2.0.2',
  release: '3.2.11',
  side: 'provider',
  ...LONG_LEASE,
}

type Params = Readonly<Record<string, string>>

/** Returns the console route of a service or config, such as `#/services/GROUP/NAME`. */
export function routeOf(page: 'services' | 'configs', group: string, name: string): string {
  return `#/${page}/${encodeURIComponent(group)}/${encodeURIComponent(name)}`
}

/** Creates the namespaces above, and the services and configs in `public` and `PRODUCTION`. */
export async function loadRealisticData(url: string): Promise<void> {
  const api = new NacosApi(url)
  const send = async (method: string, path: string, params: Params): Promise<void> => {
    await api.call(method, `${path}?${new URLSearchParams(params).toString()}`)
  }
  const register = (params: Params, metadata: Params = {}): Promise<void> =>
    send('POST', '/nacos/v1/ns/instance', { ...params, metadata: JSON.stringify(metadata) })
  for (const { id, name, description } of [PRODUCTION, STAGING]) {
    const params = { customNamespaceId: id, namespaceName: name, namespaceDesc: description }
    await send('POST', '/nacos/v3/admin/core/namespace', params)
  }
  for (const namespaceId of ['public', PRODUCTION.id]) {
    for (const [ip, clusterName] of [
      [SHARED_HOST, 'HZ'],
      ['127.101.202.12', 'HZ'],
      ['127.101.203.13', 'SH'],
    ] as const) {
      const spring = { namespaceId, serviceName: SPRING_SERVICE, ip, port: '8080', clusterName }
      await register(spring, SPRING_METADATA)
      await register({ namespaceId, serviceName: DUBBO_SERVICE, ip, port: '20880' }, DUBBO_METADATA)
    }
    const worker = { namespaceId, groupName: LONG_GROUP, serviceName: DUBBO_SERVICE, port: '20880' }
    await registerUnhealthy({ ...worker, ip: '127.101.204.21' })
    for (const size of [10, 20]) {
      await send('POST', '/nacos/v3/admin/cs/config', {
        namespaceId,
        groupName: LONG_GROUP,
        dataId: LONG_CONFIG,
        type: 'yaml',
        content: `# 连接池大小\nspring:\n  datasource:\n    url: jdbc:mysql://prod-db.nacos:3306/settlement?useUnicode=true&characterEncoding=utf8&serverTimezone=Asia/Shanghai\n    maximum-pool-size: ${size}\n`,
        desc: '国际订单结算服务的数据源配置，修改连接池大小前请先联系数据库管理员',
        configTags: 'datasource,settlement,核心链路',
        appName: 'international-order-settlement',
      })
    }
  }
  const database = { namespaceId: PRODUCTION.id, serviceName: DATABASE_SERVICE, port: '3306' }
  await register({ ...database, ip: '127.101.205.31', ephemeral: 'false' })
  await registerUnhealthy({ ...database, ip: '127.101.205.32' })

  async function registerUnhealthy(params: Params): Promise<void> {
    const instance = { ...params, ephemeral: 'false' }
    await register(instance)
    await send('PUT', '/nacos/v3/admin/ns/instance/partial', { ...instance, healthy: 'false' })
  }
}
