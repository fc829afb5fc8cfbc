import { ConfigSnapshots } from './config-snapshots.ts'
import { ServiceSnapshots } from './service-snapshots.ts'
import { ClientSnapshotStore } from './snapshot-store.ts'
import { ServerRotation } from './server-rotation.ts'
import { NacosError } from './errors.ts'
import { RequestTimeout } from './timeouts.ts'
import { Reconnector, type ReconnectorDeps, type ReconnectorState } from './reconnector.ts'
import { PasswordLogin } from './login.ts'
import { Registrations } from './registrations.ts'
import { createNegotiator } from './transport-negotiation.ts'
import type { ClientSettings } from './options.ts'
import { PendingChanges } from './pending-changes.ts'
import { ClientDiagnostics } from './diagnostics.ts'
import { ClientSubscriptions } from './subscriptions.ts'
import type { ConfigConnection, NamingConnection } from './transport.ts'
import { WatchedConfigs } from './watched-configs.ts'
import type { ClientRuntime } from './runtime.ts'

/** One of the client's two server connections (naming or config). `link` keeps it connected. */
export interface ClientChannel<C extends NamingConnection | ConfigConnection> {
  readonly link: Reconnector<C>
  readonly requestTimeout: RequestTimeout
}

export interface ClientComponents {
  readonly diagnostics: ClientDiagnostics
  readonly naming: ClientChannel<NamingConnection>
  readonly registrations: Registrations
  readonly subscriptions: ClientSubscriptions
  readonly recent: PendingChanges
  readonly configs: ClientChannel<ConfigConnection>
  readonly watched: WatchedConfigs
  readonly configSnapshots: ConfigSnapshots
  readonly snapshots: ClientSnapshotStore
}

export function assembleClient(settings: ClientSettings, runtime: ClientRuntime): ClientComponents {
  const diagnostics = new ClientDiagnostics(settings.log)
  const transports = runtime.transports(settings, new PasswordLogin(settings, runtime))
  const snapshots = new ClientSnapshotStore(settings.cacheDir, (error) =>
    diagnostics.snapshotWriteFailed(error),
  )
  const onRetry = (operation: string, error: Error): void => diagnostics.retrying(operation, error)

  const createChannel = <C extends NamingConnection | ConfigConnection>(
    deps: Pick<ReconnectorDeps<C>, 'open' | 'opened' | 'isNeeded' | 'changed'>,
  ): ClientChannel<C> => {
    // Each connection rotates through the servers independently. With a shared rotation, one could
    // hit the same dead server every time.
    const servers = new ServerRotation(settings, runtime)
    const link = new Reconnector<C>({ runtime, servers, ...deps })
    const onTimeout = (): Error => timeoutError(settings, link.state, servers.lastTried)
    return { link, requestTimeout: new RequestTimeout(runtime, settings.timeout, onTimeout) }
  }

  const recent = new PendingChanges(runtime)
  const instances: ClientSubscriptions['onList'] = (service, list, at) => {
    diagnostics.push(service.name)
    recent.onList(service, list)
    serviceSnapshots.onList(service, list, at)
  }
  const naming = createChannel<NamingConnection>({
    open: createNegotiator(transports, runtime, (transport, server, listener, signal) => {
      return transport.openNaming(server, { ...listener, onInstances: instances }, signal)
    }),
    opened: async () =>
      void (await Promise.all([registrations.redoAll(), subscriptions.redoAll()])),
    isNeeded: () => registrations.size + subscriptions.size > 0,
    changed: (state) => {
      if (state.state !== 'connected') subscriptions.onDisconnect()
      diagnostics.connection('services', state)
    },
  })
  const registrations = new Registrations({ runtime, ...naming, onRetry })
  const serviceSnapshots = new ServiceSnapshots({
    store: snapshots,
    namespace: settings.namespace,
    clock: runtime,
    isUsed: (service) => subscriptions.has(service),
    deliver: (service, list, at) => subscriptions.onList(service, list, at),
    onSwitch: (isOn) => diagnostics.failoverSwitched(isOn),
  })
  const recall = {
    afterMs: settings.timeout / 2,
    run: serviceSnapshots.restore.bind(serviceSnapshots),
  }
  const subscriptions = new ClientSubscriptions({
    runtime,
    ...naming,
    onRetry,
    recall,
  })

  const changed: WatchedConfigs['onChange'] = (config) => {
    diagnostics.push(config.dataId)
    watched.onChange(config)
  }
  const configs = createChannel<ConfigConnection>({
    open: createNegotiator(transports, runtime, (transport, server, listener, signal) => {
      return transport.openConfigs(server, { ...listener, onChange: changed }, signal)
    }),
    opened: () => watched.renew(),
    isNeeded: () => watched.size > 0,
    changed: (state) => diagnostics.connection('configs', state),
  })
  const configSnapshots = new ConfigSnapshots(snapshots, settings.namespace)
  const watched = new WatchedConfigs({
    runtime,
    ...configs,
    onRetry,
    copied: configSnapshots,
  })

  return {
    diagnostics,
    naming,
    registrations,
    subscriptions,
    recent,
    configs,
    watched,
    configSnapshots,
    snapshots,
  }
}

/**
 * Creates the error for a call that timed out. If there is no connection, the error explains why.
 */
function timeoutError(
  { timeout }: ClientSettings,
  { state, failure }: ReconnectorState,
  server: string | undefined,
): NacosError {
  const within = `within ${timeout / 1_000} s`
  if (state === 'connected') {
    return new NacosError('TIMEOUT', `${server} did not respond ${within}`, { server })
  }
  const reason = failure?.message ?? `${server ?? 'the endpoint'} is not responding`
  const from = failure instanceof NacosError ? failure.server : server
  const details = { server: from, cause: failure }
  return new NacosError('UNREACHABLE', `could not reach any server ${within}: ${reason}`, details)
}
