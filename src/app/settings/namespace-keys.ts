/** Lists and checks the references to namespaces in the settings. */
import { builtInPermissions } from '../../core/auth/roles.ts'
import {
  NamespaceIndex,
  VIEWS_SETTING,
  type NamedNamespace,
  type NamespaceKey,
} from '../../core/registry/namespace-keys.ts'
import { dnsViewsOf } from './dns-views.ts'
import type { Settings } from './settings.ts'

export interface KeyDefect {
  readonly setting: string
  /** A sentence without a final dot, such as `"prdo" matches no namespace`. */
  readonly text: string
}

export function listNamespaceKeys({
  dns,
  notify,
  bridge,
  oidc,
}: Settings): readonly NamespaceKey[] {
  const roles = oidc.issuer === '' ? [] : [...oidc.roles.values()].flat()
  const inRoles = roles.flatMap((role) => builtInPermissions(role)?.[0]?.namespace ?? [])
  return [
    ...toKeys(VIEWS_SETTING, dns.namespaceNetworks.keys(), 'any_case'),
    ...toKeys('dns.namespace_ttl', dns.namespaceTtl.keys(), 'exact'),
    ...toKeys('dns.namespace_answers', dns.namespaceAnswers.keys(), 'exact'),
    ...toKeys('dns.namespace_aliases', dns.namespaceAliases.values(), 'id'),
    ...notify.flatMap((each) => toKeys(`notify.${each.name}.namespaces`, each.namespaces, 'exact')),
    ...bridge.flatMap((each) => toKeys(`bridge.${each.name}.namespaces`, each.namespaces, 'exact')),
    ...toKeys('oidc.roles', inRoles, 'id'),
  ]
}

function toKeys(
  setting: string,
  texts: Iterable<string>,
  match: NamespaceKey['match'],
): readonly NamespaceKey[] {
  return Array.from(new Set(texts), (text) => ({ setting, text, match }))
}

/** Returns the references that have no effect, given all namespaces that exist. */
export function findKeyDefects(
  settings: Settings,
  namespaces: readonly NamedNamespace[],
): readonly KeyDefect[] {
  const index = new NamespaceIndex(namespaces, settings.dns.namespaceAliases)
  const unmatched = listNamespaceKeys(settings).flatMap((key) => {
    const text = index.findDefect(key)
    return text === undefined ? [] : [{ setting: key.setting, text }]
  })
  return [...unmatched, ...findOverruledViews(settings, index)]
}

/** A namespace is in one view. Yields each key that would put it into another one. */
function* findOverruledViews(settings: Settings, index: NamespaceIndex): Iterable<KeyDefect> {
  const assigned = index.assign(settings.dns.namespaceNetworks.keys(), 'any_case')
  for (const { namespaces: keys } of dnsViewsOf(settings)) {
    for (const key of keys) {
      const ids = index.find({ text: key, match: 'any_case' })
      const winners = ids.map((id) => assigned.get(id.toLowerCase()) ?? key)
      const winner = winners.find((each) => !keys.includes(each))
      if (winner === undefined) continue
      yield {
        setting: VIEWS_SETTING,
        text: `"${key}" is overruled by "${winner}" for one namespace`,
      }
    }
  }
}
