import { configPath } from '../../core/config/keys.ts'
import type { ConfigStore } from './store.ts'

/** Returns a live set with the paths of the configs in which plain text has replaced ciphertext. */
export function trackUnencryptedConfigs(
  configs: Pick<ConfigStore, 'onChange'>,
): ReadonlySet<string> {
  const paths = new Set<string>()
  configs.onChange((ref, config) => {
    const releases = config ? [config.formal, config.beta, ...config.tagged.values()] : []
    if (releases.some((release) => release?.hasLostEncryption)) paths.add(configPath(ref))
    else if (paths.size > 0) paths.delete(configPath(ref))
  })
  return paths
}
