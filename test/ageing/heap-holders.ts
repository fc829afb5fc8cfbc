interface HeapSnapshot {
  readonly snapshot: {
    readonly meta: {
      readonly node_fields: string[]
      readonly node_types: [string[]]
      readonly edge_types: [string[]]
    }
  }
  readonly nodes: readonly number[]
  readonly edges: readonly number[]
  readonly strings: readonly string[]
}

const EDGE_FIELDS = 3

/**
 * Returns the paths by which a heap snapshot retains strings that contain `mark`. Paths through an
 * object or variable that is named in `allowed` do not count.
 */
export function findHolders(
  json: string,
  mark: string,
  allowed: ReadonlySet<string>,
): readonly string[] {
  const { snapshot, nodes, edges, strings } = JSON.parse(json) as HeapSnapshot
  const {
    node_fields: fields,
    node_types: [nodeTypes],
    edge_types: [edgeTypes],
  } = snapshot.meta
  const countField = fields.indexOf('edge_count')
  const firstEdges = new Uint32Array(nodes.length + fields.length)
  for (let node = 0; node < nodes.length; node += fields.length)
    firstEdges[node + fields.length] =
      (firstEdges[node] ?? 0) + EDGE_FIELDS * (nodes[node + countField] ?? 0)
  const holders = new Set<string>()
  // A breadth-first search, because a map also yields the entries that are added meanwhile.
  const paths = new Map([[0, '']])
  for (const [node, parentPath] of paths) {
    const name = strings[nodes[node + 1] ?? 0] ?? ''
    if (allowed.has(name)) continue
    const path = nodeTypes[nodes[node] ?? 0] === 'object' ? `${parentPath} ${name}` : parentPath
    for (
      let edge = firstEdges[node] ?? 0;
      edge < (firstEdges[node + fields.length] ?? 0);
      edge += EDGE_FIELDS
    ) {
      const [type, target = 0] = [edgeTypes[edges[edge] ?? 0], edges[edge + 2]]
      if (type === 'weak' || paths.has(target)) continue
      const label =
        type === 'element' || type === 'hidden' ? '' : (strings[edges[edge + 1] ?? 0] ?? '')
      // The table of a WeakMap does not keep its values alive. Their keys have edges too.
      if (
        (type === 'context' && allowed.has(label)) ||
        (label.includes('WeakMap') && nodeTypes[nodes[node] ?? 0] === 'array')
      )
        continue
      const next = type === 'property' || type === 'context' ? `${path}.${label}` : path
      if (!strings[nodes[target + 1] ?? 0]?.includes(mark)) paths.set(target, next)
      // V8's own table of strings has no path.
      else if (next !== '') holders.add(next)
    }
  }
  return [...new Set(holders.values().map((path) => path.slice(-180)))]
}
