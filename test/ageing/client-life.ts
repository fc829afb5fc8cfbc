import { Client } from 'undici'
import { GrpcClient } from '../adapters/grpc/client.ts'

export interface ClientPlan {
  readonly ports: { readonly http: number; readonly grpc: number }
  readonly token: string
  /** The client's own loopback address. */
  readonly ip: string
  /** The name of the client's application, service and config. */
  readonly name: string
}

/** Connects, registers, subscribes and listens over gRPC, and disconnects without deregistering. */
export async function liveOverGrpc({ ports, token, ip, name }: ClientPlan): Promise<void> {
  using client = new GrpcClient(ports.grpc, 'http', '127.0.0.1', ip)
  client.headers = { accessToken: token }
  await client.request('ServerCheckRequest')
  client.setUp({ labels: { source: 'sdk', module: 'naming', AppName: name } })
  const service = { namespace: 'public', groupName: 'DEFAULT_GROUP', serviceName: name }
  const configListenContexts = [{ dataId: name, group: 'G', tenant: '', md5: '' }]
  const responses = await Promise.all([
    client.request('InstanceRequest', {
      ...service,
      type: 'registerInstance',
      instance: { ip, port: 80 },
    }),
    client.request('SubscribeServiceRequest', { ...service, subscribe: true }),
    client.request('ConfigBatchListenRequest', { listen: true, configListenContexts }),
  ])
  const failure = responses.find(({ json }) => json['resultCode'] !== 200)
  if (failure !== undefined) throw new Error(JSON.stringify(failure))
}

/** Registers and reads a list over HTTP. Then deregisters, or leaves its instance to expire. */
export async function liveOverHttp(
  { ports, token, ip, name }: ClientPlan,
  isCrashing: boolean,
): Promise<void> {
  const client = new Client(`http://127.0.0.1:${ports.http}`, { localAddress: ip })
  const call = async (method: string, route: string): Promise<void> => {
    const path = `/nacos/v1/ns/${route}?serviceName=${name}&ip=${ip}&port=80&accessToken=${token}`
    const { statusCode, body } = await client.request({
      method,
      path,
      headers: { 'user-agent': name },
    })
    const text = await body.text()
    if (statusCode !== 200) throw new Error(`${method} ${route}: ${text}`)
  }
  try {
    await call('POST', 'instance')
    await call('GET', 'instance/list')
    if (!isCrashing) await call('DELETE', 'instance')
  } finally {
    await client.destroy()
  }
}
