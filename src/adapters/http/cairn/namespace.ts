import { optional, parseFlag } from '../../../core/nacos/params.ts'
import { parseTenant } from '../../../core/nacos/parse-config.ts'
import { CairnError } from '../../../kernel/errors.ts'
import { endpoint, when, type Served } from '../endpoint.ts'
import type { HttpFront } from '../front.ts'
import { admin } from '../wants.ts'
import { show } from './show.ts'

/** Nacos lists those that somebody made; services may be in others, too. */
export function namespacesEndpoint({ catalog }: Pick<HttpFront, 'catalog'>): Served {
  return endpoint({
    route: 'GET /namespaces',
    parse: () => undefined,
    access: admin,
    answer: (_, grant) => {
      const rows = [...catalog.namespaces(grant)].filter(([, services]) => services > 0)
      return show(rows.map(([namespace, services]) => ({ namespace, services })))
    },
  })
}

/** Whether a namespace takes contents that are not of their type. */
export function strictEndpoint({ namespaces }: Pick<HttpFront, 'namespaces'>): Served {
  return endpoint({
    route: 'PUT /namespace/strict',
    parse: ({ params }) => ({
      id: parseTenant(optional(params, 'namespaceId')),
      isStrict: parseFlag(optional(params, 'value'), true),
    }),
    access: admin,
    answer: ({ id, isStrict }, grant) =>
      when(namespaces.setRules(grant, id, { isStrict }), (outcome) => {
        if (outcome === 'updated') return show({ namespace: id, strict: isStrict })
        throw new CairnError('not_found', `namespace ${id} does not exist`)
      }),
  })
}
