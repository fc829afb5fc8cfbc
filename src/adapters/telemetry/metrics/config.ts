import type { Registry } from 'prom-client'
import type { Engine } from '../../../engine/engine.ts'
import { createCollectors } from './collectors.ts'

export function declareConfigMetrics(registry: Registry, engine: () => Engine | undefined): void {
  const { gauge, counter } = createCollectors(registry, () => engine()?.configs.count())
  gauge('cairn_configs', 'Number of configs.', ({ configs }) => configs)
  gauge(
    'cairn_config_content_bytes',
    'Total size of the current content of all configs.',
    ({ bytes }) => bytes,
  )
  counter(
    'cairn_config_refused_total',
    'Config publish requests rejected, by the limit that was reached.',
    ({ refused }) => refused,
    'limit',
  )
  counter(
    'cairn_config_checks_total',
    'Syntax checks of published configs, by result.',
    ({ checked }) => checked,
    'result',
  )
  gauge(
    'cairn_config_polls',
    'Long-polling requests that are waiting for config changes.',
    ({ waiting }) => waiting,
  )
  gauge(
    'cairn_config_watched_bytes',
    'Memory used for the lists of configs that clients listen to.',
    ({ watchedBytes }) => watchedBytes,
  )
  gauge(
    'cairn_config_cache_bytes',
    'Memory used by the config content cache.',
    (stats) => stats.cachedBytes,
  )
  counter(
    'cairn_config_disk_reads_total',
    'Reads of config content from disk.',
    (stats) => stats.loads,
  )
  declareHistory(registry, engine)
}

function declareHistory(registry: Registry, engine: () => Engine | undefined): void {
  const { gauge, counter } = createCollectors(registry, () => engine()?.history.count())
  gauge(
    'cairn_config_history_versions',
    'Versions stored in the config history.',
    ({ versions }) => versions,
  )
  gauge(
    'cairn_config_history_bytes',
    'Disk space used by the config history, excluding current content.',
    ({ bytes }) => bytes,
  )
  counter(
    'cairn_config_history_removed_total',
    'Versions deleted from the config history, by the limit that was reached.',
    ({ removed }) => removed,
    'limit',
  )
}
