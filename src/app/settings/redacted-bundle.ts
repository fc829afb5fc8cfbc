/** Removes the secrets from the settings in a backup that leaves the server through its API. */
import { isExempt } from '../../core/cluster/differences.ts'
import { readHostFacts } from '../host-facts.ts'
import { listPublicKeys } from './list.ts'
import { packBundle, unpackBundle } from './shared-bundle.ts'

/** Returns the settings that must not take effect without the value or the file of `key`. */
export function dependentsOf(key: string): readonly string[] {
  // Without keys, transfers would need no signature.
  if (key.startsWith('dns.tsig_keys')) return [key, 'dns.transfer_allow', 'dns.secondaries']
  const isWholeSection = /^(?:bridge|notify|oidc)\./.test(key)
  return [isWholeSection ? key.slice(0, key.lastIndexOf('.')) : key]
}

/**
 * Returns a packed bundle without secret values, without the files that settings name, and without
 * the settings that depend on either. `omitted` names them, so that a restore says what is lacking,
 * and leaves a host's own values of these settings alone.
 */
export function redactBundle(packed: string): Promise<string> {
  const bundle = unpackBundle(packed)
  const keys = Object.keys(bundle.values)
  const secrets = new Set(keys).difference(new Set(listPublicKeys(keys, readHostFacts())))
  const omitted = [...secrets, ...Object.keys(bundle.contents)].flatMap(dependentsOf)
  const values = Object.entries(bundle.values).filter(([key]) => !isExempt(key, omitted))
  return packBundle({
    ...bundle,
    values: Object.fromEntries(values),
    contents: {},
    omitted: [...new Set([...bundle.omitted, ...omitted])],
  })
}
