/**
 * Builds PromQL. Every member reports the whole registry, so those gauges take the maximum over
 * the members, which a restart does not lower. Only traffic is added up.
 */

/** Returns a counter's rate per second over all members. `by` lists the labels to keep. */
export function rate(metric: string, by = '', matchers = ''): string {
  const selector = matchers === '' ? '$S' : `$S,${matchers}`
  return `sum${by && ` by (${by})`} (rate(${metric}{${selector}}[$__rate_interval]))`
}

/** Returns a histogram's quantile over all members. `by` lists the labels to keep. */
export function quantile(q: number, metric: string, by = '', matchers = ''): string {
  const labels = by === '' ? 'le' : `le, ${by}`
  return `histogram_quantile(${q}, ${rate(`${metric}_bucket`, labels, matchers)})`
}

/** Returns the total of a gauge that every member reports. `by` lists the labels to keep. */
export function total(selector: string, by = ''): string {
  return by === ''
    ? `max(sum by (instance) (${selector}))`
    : `max by (${by}) (sum by (instance, ${by}) (${selector}))`
}

/** Leaves out the members that cannot use etcd while others can, as the alert rules do. */
export function trusted(selector: string): string {
  return `(${selector} unless on (instance)
    (cairn_store_reachable{$S} == 0 and on () max(cairn_store_reachable{$S}) == 1))`
}

/** Adds the label `namespace_name`. `topk` picks one name while a namespace is being renamed. */
export function named(expr: string): string {
  return `(${expr}) * on (namespace) group_left (namespace_name)
    topk by (namespace) (1, max by (namespace, namespace_name) (cairn_namespace_info{$S}))`
}

/** Gives the series of `expr` a label with a fixed value. */
export function labelled(expr: string, label: string, value: string): string {
  return `label_replace(${expr}, "${label}", "${value}", "", "")`
}

/** Is 0 while any server is scraped, and empty otherwise, so that no data never looks healthy. */
export const ZERO = '0 * max(cairn_build_info{$S})'
