import type { ComponentType } from 'preact'
import type { Me } from '../api/administration.ts'
import { me } from './api/me.ts'
import { lazyPage } from './components/lazy-page.tsx'
import type { ServerPermission } from './components/query-result.tsx'
import { shellTexts } from './foundation/texts.ts'
import type { IconName } from './components/icon.tsx'
import { ChangesPage } from './pages/changes/changes-page.tsx'
import { ClusterPage } from './pages/cluster/cluster-page.tsx'
import { ConfigsPage } from './pages/config-list/configs-page.tsx'
import { DnsPage } from './pages/dns/dns-page.tsx'
import { NamespacesPage } from './pages/namespaces/namespaces-page.tsx'
import { OverviewPage } from './pages/overview/overview-page.tsx'
import { UsersPage } from './pages/users/users-page.tsx'
import { SettingsPage } from './pages/settings/settings-page.tsx'
import { ServicePage } from './pages/service-detail/service-page.tsx'
import { ServicesPage } from './pages/service-list/services-page.tsx'
import { RecordCallersPage } from './pages/records/record-callers-page.tsx'

/** The config page, loaded lazily because its editor is larger than all other pages together. */
const ConfigPage = lazyPage(() =>
  import('./pages/config-detail/config-page.tsx').then((all) => all.ConfigPage),
)

/** The config import page, loaded lazily because it shares the diff view of the config page. */
const CopyingPage = lazyPage(() =>
  import('./pages/config-import/import-page.tsx').then((all) => all.ConfigImportPage),
)

const ListenersPage = lazyPage(() =>
  import('./pages/config-listeners/listeners-page.tsx').then((all) => all.ListenersByAddressPage),
)

const IntegrationsPage = lazyPage(() =>
  import('./pages/integrations/integrations-page.tsx').then((all) => all.IntegrationsPage),
)

const HostsPage = lazyPage(() =>
  import('./pages/hosts/hosts-page.tsx').then((all) => all.HostsPage),
)

const RecordsPage = lazyPage(() =>
  import('./pages/records/records-page.tsx').then((all) => all.RecordsPage),
)

function ConfigsRouter({ path }: { path: readonly string[] }) {
  if (path.length > 1) return <ConfigPage path={path} />
  if (path[0] === 'listeners') return <ListenersPage />
  return path.length === 0 ? <ConfigsPage /> : <CopyingPage path={path} />
}

/**
 * A top-level page of the web console. It handles one route, such as `#/services`, and all routes
 * below it.
 */
export interface ConsolePage {
  /** The first segment of the page's route. */
  readonly at: string
  readonly icon: IconName
  readonly name: () => string
  /** The keyboard shortcut that opens the page when pressed after `g`. */
  readonly key: string
  /** Set if the page is left out of the bottom bar on phones, which has room for seven links. */
  readonly isSidebarOnly?: true
  /** Set if the page is listed under "Settings" in the menu. */
  readonly isSetting?: true
  /** The permission without which menus hide the page. Other pages need only a namespace. */
  readonly needs?: ServerPermission
  /** Returns the count shown beside the page's name in the menu. */
  readonly count?: (namespace: Me['namespaces'][number]) => number
  /** The page's component. `path` holds the decoded route segments after the first. */
  readonly component: ComponentType<{ path: readonly string[] }>
}

/** All pages in menu order. */
export const PAGES: readonly ConsolePage[] = [
  {
    at: 'overview',
    key: 'o',
    icon: 'home',
    name: () => shellTexts().overview,
    component: OverviewPage,
  },
  {
    at: 'services',
    key: 's',
    icon: 'boxes',
    name: () => shellTexts().services,
    count: ({ services }) => services,
    component: ({ path }) => (path.length > 1 ? <ServicePage path={path} /> : <ServicesPage />),
  },
  {
    at: 'hosts',
    key: 't',
    isSidebarOnly: true,
    icon: 'host',
    name: () => shellTexts().hosts,
    component: HostsPage,
  },
  {
    at: 'configs',
    key: 'c',
    icon: 'file',
    name: () => shellTexts().configs,
    count: ({ configs }) => configs,
    component: ConfigsRouter,
  },
  { at: 'dns', key: 'd', icon: 'globe', name: () => shellTexts().dns, component: DnsPage },
  {
    at: 'records',
    key: 'r',
    needs: 'records',
    isSidebarOnly: true,
    icon: 'list',
    name: () => shellTexts().records,
    component: ({ path: [name] }) =>
      name ? <RecordCallersPage key={name} name={name} /> : <RecordsPage />,
  },
  {
    at: 'cluster',
    key: 'm',
    needs: 'admin',
    icon: 'nodes',
    name: () => shellTexts().cluster,
    component: ClusterPage,
  },
  {
    at: 'changes',
    key: 'h',
    isSidebarOnly: true,
    icon: 'clock',
    name: () => shellTexts().changes,
    component: ChangesPage,
  },
  {
    at: 'namespaces',
    key: 'n',
    isSetting: true,
    icon: 'layers',
    name: () => shellTexts().namespaces,
    component: NamespacesPage,
  },
  {
    at: 'people',
    key: 'p',
    needs: 'admin',
    isSetting: true,
    icon: 'people',
    name: () => shellTexts().accessControl,
    component: UsersPage,
  },
  {
    at: 'integrations',
    key: 'i',
    needs: 'admin',
    isSetting: true,
    icon: 'link',
    name: () => shellTexts().integrations,
    component: () => <IntegrationsPage />,
  },
  {
    at: 'settings',
    key: 'e',
    needs: 'admin',
    isSetting: true,
    icon: 'sliders',
    name: () => shellTexts().settings,
    component: SettingsPage,
  },
]

/**
 * Returns the route of the page on which the current user starts. The overview needs a namespace,
 * which a role for DNS records does not include.
 */
export function startRoute(): string {
  const hasOnlyRecords = me.value?.namespaces.length === 0 && me.value.mayReadRecords === true
  return hasOnlyRecords ? 'records' : 'overview'
}

/** Returns the pages that the current user may open, in menu order. */
export function visiblePages(): readonly ConsolePage[] {
  const permitted = { admin: me.value?.isAdmin, records: me.value?.mayReadRecords }
  const pages = PAGES.filter(({ needs }) => needs === undefined || permitted[needs] !== false)
  return pages.filter(({ at }) => at !== 'overview' || startRoute() === at)
}
