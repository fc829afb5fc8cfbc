import { execFileSync } from 'node:child_process'
import { existsSync, globSync, mkdirSync, renameSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { isVersionBefore } from '../../../src/kernel/version.ts'
import { RELEASES } from '../../released/releases.ts'

export const ROOT: string = join(import.meta.dirname, '../../..')
const [DEBIAN_ARCH, ARCH] = process.arch === 'arm64' ? ['arm64', 'aarch64'] : ['amd64', 'x86_64']

export function git(...args: readonly string[]): string {
  return execFileSync('git', args, { cwd: ROOT, encoding: 'utf8' }).trim()
}

/** The files of one commit. Each is built on first use, and kept for later runs. */
export class Build {
  readonly commit: string
  readonly #cache: string

  constructor(cache: string, revision: string) {
    this.#cache = cache
    this.commit = git('rev-parse', '--short=8', `${revision}^{commit}`)
  }

  /** Returns the newest recorded release whose version is lower than this commit's. */
  findPrevious(): Build {
    const own = JSON.parse(git('show', `${this.commit}:package.json`)) as { version: string }
    const previous = RELEASES.findLast(({ version }) => isVersionBefore(version, own.version))
    if (previous === undefined) throw new Error(`no release precedes ${own.version}`)
    return new Build(this.#cache, previous.commit)
  }

  get clone(): string {
    return this.#make('clone', (path) => {
      git('clone', '--quiet', '--no-checkout', ROOT, path)
      git('-C', path, 'checkout', '--quiet', '-B', 'trial', this.commit)
      // This saves the downloads. The launcher replaces whatever does not match the commit's locks.
      const downloads = globSync(['node_modules', '.cache/{runtime,recipe-programs}'], {
        cwd: ROOT,
      })
      execFileSync('cp', ['-a', '--parents', ...downloads, path], { cwd: ROOT })
    })
  }

  get deb(): string {
    return this.#package(DEBIAN_ARCH)
  }

  get cliDeb(): string {
    return this.#package(`cli-${DEBIAN_ARCH}`)
  }

  get rpm(): string {
    return this.#package(`rpm-${ARCH}`)
  }

  /** A directory with the Debian package, the tarball and the npm package, as they are released. */
  get release(): string {
    return this.#packages([DEBIAN_ARCH, `tar-${ARCH}`, 'npm'], 'yes')
  }

  /** The files that `systemd/install.sh` installs. */
  get installed(): string {
    return this.#make('installed', (DESTDIR) => this.#run(['systemd/install.sh'], { DESTDIR }))
  }

  #package(kind: string): string {
    const [file = ''] = globSync(join(this.#packages([kind], 'no'), 'cairn*'))
    return file
  }

  #packages(kinds: readonly string[], COMPRESS: 'yes' | 'no'): string {
    return this.#make(kinds.join('_'), (PACKAGES) => {
      this.#run(['src/packaging/packages.sh', ...kinds], { PACKAGES, COMPRESS })
    })
  }

  #run(script: readonly string[], variables: Readonly<Record<string, string>>): void {
    // The commit may pin another esbuild than the launcher of this process.
    const env = { ...process.env, ESBUILD_BINARY_PATH: undefined, ...variables }
    execFileSync('sh', script, { cwd: this.clone, env, stdio: 'pipe' })
  }

  #make(name: string, create: (path: string) => void): string {
    const path = join(this.#cache, this.commit, name)
    if (existsSync(path)) return path
    rmSync(`${path}.new`, { recursive: true, force: true })
    mkdirSync(`${path}.new`, { recursive: true })
    create(`${path}.new`)
    renameSync(`${path}.new`, path)
    return path
  }
}
