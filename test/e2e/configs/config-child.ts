import nacos from 'nacos'

/**
 * A call to the config client of the npm package `nacos`, sent as a message to this child process.
 */

export interface ConfigCall {
  readonly id: number
  readonly method: 'publishSingle' | 'getConfig' | 'remove' | 'subscribe'
  readonly dataId: string
  readonly group: string
  readonly content?: string
}

export type ConfigReply =
  | { readonly id: number; readonly result: unknown }
  | { readonly heard: unknown }

const [serverAddr = '', cacheDir = ''] = process.argv.slice(2)
const client = new nacos.NacosConfigClient({ serverAddr, namespace: 'dev', cacheDir })

async function perform({ method, dataId, group, content }: ConfigCall): Promise<unknown> {
  switch (method) {
    case 'publishSingle':
      return await client.publishSingle(dataId, group, content ?? '')
    case 'getConfig':
      return await client.getConfig(dataId, group)
    case 'remove':
      return await client.remove(dataId, group)
    default:
      client.subscribe({ dataId, group }, (heard: unknown) => sendReply({ heard }))
      return true
  }
}

function sendReply(reply: ConfigReply): void {
  process.send?.(reply)
}

process.on('message', (call: ConfigCall) => {
  void perform(call)
    .catch((error: unknown) => String(error))
    .then((result) => sendReply({ id: call.id, result }))
})
process.on('disconnect', () => process.exit(0))
