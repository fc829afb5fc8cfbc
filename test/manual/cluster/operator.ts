import { execFileSync } from 'node:child_process'
import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

const BUILD = fileURLToPath(new URL('../../../src/packaging/build.ts', import.meta.url))

/**
 * Builds versions of Cairn to deploy. Each version is represented by the shell command that runs
 * it.
 */
export class Versions {
  readonly first: string
  readonly #dir: string
  readonly #tree: string

  /** Builds the program in a subdirectory of `dir` whose name does not clash with machine names. */
  constructor(dir: string) {
    this.#dir = join(dir, 'versions.built')
    this.#tree = join(this.#dir, 'tree')
    mkdirSync(this.#dir)
    execFileSync(process.execPath, [BUILD, this.#tree])
    this.first = `${process.execPath} ${this.#tree}/main.js`
  }

  /**
   * Adds a copy of the program with another build label and returns its command. `fault` is code
   * that runs when the server starts; other commands are unaffected.
   */
  add(name: string, fault: string = ''): string {
    const dir = join(this.#dir, name)
    cpSync(this.#tree, dir, { recursive: true })
    const about = join(dir, 'package.json')
    const text = readFileSync(about, 'utf8')
    writeFileSync(about, text.replace(/"build": ".*"/, `"build": "${name}"`))
    const main = join(dir, 'main.js')
    const isServer = "process.argv[2] === 'server' && !process.argv.includes('--check-config')"
    writeFileSync(main, `if (${isServer}) { ${fault} }\n${readFileSync(main, 'utf8')}`)
    return `${process.execPath} ${main}`
  }
}

/**
 * Creates a fake apt-get that provides the etcd package, because neither the servers nor the
 * operator host have internet access. Returns the directory to add to PATH.
 */
export function stubAptGet(dir: string): string {
  const [packages, programs] = [join(dir, 'packages'), join(dir, 'programs')]
  mkdirSync(packages)
  mkdirSync(programs)
  execFileSync('apt-get', ['-qq', 'download', 'etcd-server'], { cwd: packages, stdio: 'ignore' })
  writeFileSync(join(programs, 'apt-get'), `#!/bin/sh\ncp ${packages}/*.deb .\n`, { mode: 0o755 })
  return programs
}
