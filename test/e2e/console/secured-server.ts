import { NacosApi } from '../../support/nacos-api.ts'
import { OtherUser } from './config-page.ts'
import { makeDirectory, runCairn, TestServer } from '../../support/server.ts'

export interface SecuredServer {
  readonly server: TestServer
  /** The password of the administrator `ops`. */
  readonly password: string
}

/** Starts a server that requires authentication. With `hasData`, it has a service and a config. */
export async function startSecured(
  flags: readonly string[] = [],
  folder: string = makeDirectory(),
  hasData = true,
): Promise<SecuredServer> {
  const server = await TestServer.start(
    { flags: [...flags, '--access.allow-unauthenticated=false'] },
    folder,
  )
  if (hasData) {
    const api = new NacosApi(server.url)
    for (const ip of ['10.0.0.1', '10.0.0.2', '10.0.0.3']) await api.register('orders', ip, 80)
    const unhealthy = 'serviceName=orders&ip=10.0.0.3&port=80&ephemeral=false&healthy=false'
    await api.call('PUT', `/nacos/v3/admin/ns/instance/partial?${unhealthy}`)
    await new OtherUser(server.url).publish('a: 1\n')
  }
  const cairn = async (command: string): Promise<string> => {
    const { stdout } = await runCairn([...command.split(' '), `--http.port=${server.http}`], {
      folder,
    })
    return stdout
  }
  const output = await cairn('user add ops --admin --generate')
  await cairn('auth enable --yes')
  return { server, password: /: (\S+)$/m.exec(output)?.[1] ?? '' }
}
