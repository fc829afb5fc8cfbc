import { spawnSync } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'

const READMES = [
  '../../docs/dns/integrations.md',
  '../../docs/dns/resolvers.md',
  '../../docs/dns/load-balancers.md',
  '../../docs/operations/proxies.md',
  '../../docs/services/release.md',
  '../../README.md',
]
/** Cairn's address and port as written in the recipes. */
const ADDRESS = /\b10\.0\.0\.53\b/g
const PORT = /(?<=10\.0\.0\.53(?:[:#@]| port |, port_value: ))53\b|\b5300\b/g

/** Where `recipe-programs.sh` unpacks programs. A `Machine` overlays them on /usr and /etc. */
export const UNPACKED: string = fileURLToPath(
  new URL('../../.cache/recipe-programs', import.meta.url),
)

/** Returns the named recipe from the docs, with Cairn's address and port substituted. */
export function recipe(name: string, address: string, port: number): string {
  const block = new RegExp(`<!-- recipe:${name} -->\n\`\`\`\\w*\n([^]*?)\n\`\`\``)
  const all = READMES.map((path) => readFileSync(new URL(path, import.meta.url), 'utf8'))
  const [, text] = block.exec(all.join('\n')) ?? []
  if (text === undefined) throw new Error(`no recipe ${name}`)
  return `${text.replaceAll(PORT, String(port)).replaceAll(ADDRESS, address)}\n`
}

/** Returns whether a server is installed in /usr/sbin, which is not on every user's PATH. */
export function hasServer(name: string, ...args: readonly string[]): boolean {
  return spawnSync(`/usr/sbin/${name}`, args).error === undefined
}

const BUILT = `${UNPACKED}/usr/bin/coredns`
export const COREDNS: string = existsSync(BUILT) ? BUILT : 'coredns'
export const HAS_COREDNS: boolean = spawnSync(COREDNS, ['-version']).error === undefined

/** Returns whether a program exists. `path` is its location under /usr inside a `Machine`. */
export function hasProgram(path: string): boolean {
  return existsSync(path) || existsSync(UNPACKED + path)
}
