import { rate, type Section } from './dashboard.ts'

export const CONFIGS: Section = {
  title: 'Configs',
  panels: [
    {
      title: 'Configs and listeners',
      description: 'Number of configs, and of long-polling requests that are waiting for changes.',
      kind: 'timeseries',
      unit: 'short',
      width: 12,
      queries: [
        { expr: 'cairn_configs{$S}', legend: '{{instance}} configs' },
        { expr: 'cairn_config_polls{$S}', legend: '{{instance}} long polls' },
      ],
    },
    {
      title: 'Config memory',
      description:
        'Cached config content (limit: config.cache_bytes) and listener lists (limit: config.watched_bytes).',
      kind: 'timeseries',
      unit: 'bytes',
      width: 6,
      queries: [
        { expr: 'cairn_config_cache_bytes{$S}', legend: '{{instance}} content cache' },
        { expr: 'cairn_config_watched_bytes{$S}', legend: '{{instance}} listener lists' },
      ],
    },
    {
      title: 'Config cache misses',
      description:
        'Config reads per second that needed the disk. If this rate is high, raise config.cache_bytes.',
      kind: 'timeseries',
      unit: 'ops',
      width: 6,
      queries: [{ expr: rate('cairn_config_disk_reads_total{$S}'), legend: '{{instance}}' }],
    },
    {
      title: 'Config disk usage',
      description:
        'Current config content (limit: config.contents_max) and config history (limit: config.history_bytes).',
      kind: 'timeseries',
      unit: 'bytes',
      width: 6,
      queries: [
        { expr: 'cairn_config_content_bytes{$S}', legend: '{{instance}} current' },
        { expr: 'cairn_config_history_bytes{$S}', legend: '{{instance}} history' },
      ],
    },
    {
      title: 'Rejected publish requests',
      description:
        'Rejected publish requests per second, by the limit that was reached. See the alert CairnConfigsFull.',
      kind: 'timeseries',
      unit: 'ops',
      width: 6,
      queries: [
        { expr: `sum by (limit) (${rate('cairn_config_refused_total{$S}')})`, legend: '{{limit}}' },
      ],
    },
    {
      title: 'Syntax checks',
      description:
        '"faulty" is a syntax error, logged as config_content_faulty. "unread" means that the config was too large or complex to check.',
      kind: 'timeseries',
      unit: 'ops',
      width: 12,
      queries: [
        {
          expr: `sum by (result) (${rate('cairn_config_checks_total{$S}')})`,
          legend: '{{result}}',
        },
      ],
    },
    {
      title: 'Config versions',
      description:
        'Versions stored in the config history. You can view or roll back to each version.',
      kind: 'timeseries',
      unit: 'short',
      width: 6,
      queries: [{ expr: 'cairn_config_history_versions{$S}', legend: '{{instance}}' }],
    },
    {
      title: 'Deleted config versions',
      description:
        'Versions deleted per second, by limit. "bytes" means that versions are deleted before config.history_days.',
      kind: 'timeseries',
      unit: 'ops',
      width: 6,
      queries: [
        {
          expr: `sum by (limit) (${rate('cairn_config_history_removed_total{$S}')})`,
          legend: '{{limit}}',
        },
      ],
    },
  ],
}
