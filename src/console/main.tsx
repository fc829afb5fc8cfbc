import { effect } from '@preact/signals'
import { render } from 'preact'
import type { ChangeJson } from '../api/history.ts'
import { isSignedOut, onPermissionDenied } from './api/client.ts'
import { disconnectedSince, startLiveUpdates, onLiveEvent } from './api/live.ts'
import { adoptSession, loadMe, me, namespace, renewSession, viewer } from './api/me.ts'
import { isSessionExpired } from './api/session.ts'
import { currentRoute, updateRouteQuery } from './foundation/router.ts'
import { installClickShield } from './components/click-shield.tsx'
import { installFocusRecovery } from './shell/focus.ts'
import { installScrollRestoration } from './shell/scroll-position.ts'
import { installShortcuts } from './shell/shortcuts.ts'
import { ConsoleApp } from './shell/app.tsx'
import { applyTheme } from './foundation/theme.ts'
import { language } from './i18n.ts'
import { loadSession } from './api/single-sign-on.ts'

/** Delay before the counts in the menu are refreshed after a change. */
const COUNT_REFRESH_MS = 2_000
const STATUS_POLL_MS = 10_000
/** Change kinds that do not affect the number of services or configs. */
const SAME_COUNT: ReadonlySet<ChangeJson['what']> = new Set(['healthy', 'unhealthy', 'changed'])

applyTheme()
effect(() => {
  document.documentElement.lang = language.value === 'zh' ? 'zh-CN' : 'en'
})
// A user who cannot access the default namespace starts in the first accessible one. A user who
// loses that access later stays on the page, which then says so.
let viewerOfDefault: string | undefined
effect(() => {
  if (currentRoute.value.query.has('namespace')) return
  const [first] = me.value?.namespaces ?? []
  if (namespace.value !== undefined) viewerOfDefault = viewer.value
  else if (first !== undefined && viewer.value !== viewerOfDefault)
    updateRouteQuery({ namespace: first.id })
})
onPermissionDenied(loadMe)
void loadSession()
addEventListener('storage', () => void adoptSession())
startLiveUpdates()
// Refresh the service and config counts in the menu.
let countTimer: ReturnType<typeof setTimeout> | undefined
onLiveEvent((event) => {
  if (typeof event !== 'string' && SAME_COUNT.has(event.what)) return
  countTimer ??= setTimeout(() => {
    countTimer = undefined
    void loadMe()
  }, COUNT_REFRESH_MS)
})
// Poll, because no event reports that the server became read-only or was upgraded.
setInterval(() => {
  // An expired session also ends the event stream, although the server is reachable.
  const isDisconnected = disconnectedSince.peek() !== undefined && !isSessionExpired()
  if (!document.hidden && !isDisconnected && !isSignedOut.peek()) void loadMe()
}, STATUS_POLL_MS)
void renewSession()
for (const type of ['pointerdown', 'keydown', 'wheel']) {
  addEventListener(type, () => void renewSession(), { capture: true, passive: true })
}
installShortcuts()
installFocusRecovery()
installClickShield()
installScrollRestoration()
render(<ConsoleApp />, document.body)
