import { readdirSync, statSync } from 'node:fs'
import { monitorEventLoopDelay } from 'node:perf_hooks'
import {
  collectDefaultMetrics,
  Summary,
  type MetricObjectWithValues,
  type MetricValueWithName,
  type Registry,
} from 'prom-client'
import { createCollectors } from './collectors.ts'

export interface BuildVersions {
  readonly version: string
  readonly node: string
}

/** Declares the metrics of the process itself: runtime, memory, event loop and log. */
export function declareProcessMetrics(
  registry: Registry,
  { version, node }: BuildVersions,
  log: () => { readonly droppedLines: number },
): void {
  declareNodeMetrics(registry)
  registry.registerMetric(new EventLoopDelay())
  const { gauge, counter } = createCollectors(registry, log)
  gauge(
    'cairn_build_info',
    'Always 1. The labels show the versions of Cairn and Node.js.',
    () => [[version, node, 1]],
    'version',
    'node',
  )
  counter(
    'cairn_log_dropped_total',
    'Log lines dropped because the reader of standard error was too slow.',
    ({ droppedLines }) => droppedLines,
  )
}

/**
 * Declares the `process_*` and `nodejs_*` metrics under the standard names that public dashboards
 * use.
 */
function declareNodeMetrics(registry: Registry): void {
  // prom-client's delay monitor and utilization timer wake the process 100 and 10 times a second
  // for metrics that Cairn replaces. They cannot be disabled, only slowed down. After a clock
  // step, the utilization sampler would also make up for every missed interval and time window.
  const slow = {
    eventLoopMonitoringPrecision: 1_000,
    eventLoopUtilizationTimeout: 2 ** 31 - 1,
    eventLoopUtilizationMaxAgeSeconds: 0,
  }
  collectDefaultMetrics({ register: registry, ...slow })
  for (const { name } of registry.getMetricsAsArray()) {
    if (isReplaced(name)) registry.removeSingleMetric(name)
  }
  if (process.platform !== 'linux') return
  const { gauge } = createCollectors(registry, countOpenFiles)
  gauge(OPEN_FILES, 'Number of open file descriptors.', Number)
}

const OPEN_FILES = 'process_open_fds'

/**
 * Returns the number of open file descriptors. Since Linux 6.2 it is the size of `/proc/self/fd`;
 * older kernels require listing the directory.
 */
function countOpenFiles(): number {
  const path = '/proc/self/fd'
  return statSync(path).size || readdirSync(path).length
}

/**
 * Returns true for the default prom-client metrics that Cairn removes: those for the event loop,
 * active handles and open files. Collecting the handle and file metrics would enumerate every
 * connection on each scrape.
 */
function isReplaced(name: string): boolean {
  return name === OPEN_FILES || /^nodejs_(?:eventloop|active)_/.test(name)
}

/**
 * Interval at which Node samples the event-loop delay. Node's samples include this interval, so it
 * is subtracted from them. Each sample wakes the process.
 */
const RESOLUTION_MS = 100
const DELAY = {
  name: 'cairn_eventloop_delay_seconds',
  help: 'Event loop delay of the main thread. Quantiles cover the time since the last scrape.',
}
const QUANTILES: readonly number[] = [0.5, 0.9, 0.99, 1]

type SummarySnapshot = MetricObjectWithValues<MetricValueWithName<string>>

/**
 * A summary of event-loop delay, read from Node's own monitor. The quantiles cover the time since
 * the previous scrape; sum and count are cumulative.
 */
class EventLoopDelay extends Summary<string> {
  readonly #monitor = monitorEventLoopDelay({ resolution: RESOLUTION_MS })
  #count = 0
  #sumSeconds = 0

  constructor() {
    super({ ...DELAY, registers: [] })
    this.#monitor.enable()
  }

  override get(): Promise<SummarySnapshot> {
    const monitor = this.#monitor
    if (monitor.count > 0) {
      this.#count += monitor.count
      this.#sumSeconds += toDelaySeconds(monitor.mean) * monitor.count
    }
    const values = QUANTILES.map((quantile) => ({
      labels: { quantile },
      value: monitor.count > 0 ? toDelaySeconds(monitor.percentile(quantile * 100)) : 0,
    }))
    monitor.reset()
    return Promise.resolve(this.#expose(values))
  }

  #expose(quantiles: readonly MetricValueWithName<string>[]): SummarySnapshot {
    const { name } = DELAY
    const values = [
      ...quantiles,
      { metricName: `${name}_sum`, labels: {}, value: this.#sumSeconds },
      { metricName: `${name}_count`, labels: {}, value: this.#count },
    ]
    return { ...DELAY, type: 'summary', aggregator: 'omit', collect: () => undefined, values }
  }
}

/** Converts a raw sample, the nanoseconds between two wake-ups, to a delay in seconds. */
function toDelaySeconds(ns: number): number {
  return Math.max(0, ns / 1e9 - RESOLUTION_MS / 1e3)
}
