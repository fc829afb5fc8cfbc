import { callNacosApi, type Form } from './api-client.ts'

/** Removes metadata keys from the instance that `params` identify with its cluster and kind. */
export async function removeMetadata(
  url: string,
  params: Form,
  keys: readonly string[],
): Promise<void> {
  const { ip, port, clusterName, ephemeral, ...service } = params
  await callNacosApi(url, 'DELETE', 'admin/ns/instance/metadata/batch', {
    ...service,
    instances: JSON.stringify([
      { ip, port: Number(port), clusterName, ephemeral: ephemeral === 'true' },
    ]),
    metadata: JSON.stringify(Object.fromEntries(keys.map((key) => [key, '']))),
  })
}
