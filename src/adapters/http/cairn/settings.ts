import { ask, type Served } from '../endpoint.ts'
import type { HttpFront } from '../front.ts'
import { admin } from '../wants.ts'
import { show } from './show.ts'

/** What `cairn settings` prints, as this server has read it. Secrets stay here. */
export function settingsEndpoint(front: Pick<HttpFront, 'settings'>): Served {
  const rows = () =>
    front.settings.map(({ key, shown, isSecret, origin }) => {
      return { name: key, value: isSecret ? null : shown, from: origin }
    })
  return ask('/settings', () => show({ settings: rows() }), admin)
}
