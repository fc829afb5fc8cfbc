import { execFile } from 'node:child_process'
import { createHash } from 'node:crypto'
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { invalid } from '../../../kernel/errors.ts'
import { readBytes } from '../config/files.ts'

const run = promisify(execFile)

const ROOT = dirname(fileURLToPath(new URL('../../../../package.json', import.meta.url)))
const BYTES_MAX = 2 ** 28
/**
 * The local CPU architecture as `uname -m` prints it. Undefined on macOS, whose programs and
 * libraries cannot be uploaded to a Linux host.
 */
export const LOCAL_ARCH: string | undefined =
  process.platform === 'linux' ? (process.arch === 'x64' ? 'x86_64' : 'aarch64') : undefined

/** The compressed archive that is uploaded to a host, containing the build output and Node. */
export interface Payload {
  readonly bytes: Buffer
  readonly sha256: string
}

/** The directory of build output that is deployed. In a source checkout it is built first. */
export class BuildTree implements Disposable {
  readonly dir: string
  readonly #tempDir: string | undefined

  static async open(): Promise<BuildTree> {
    if (existsSync(join(ROOT, 'main.js'))) return new BuildTree(ROOT, undefined)
    const tempDir = mkdtempSync(join(tmpdir(), 'cairn-tree-'))
    await run('sh', [
      join(ROOT, 'src/launcher/node'),
      join(ROOT, 'src/packaging/build.ts'),
      tempDir,
    ])
    return new BuildTree(tempDir, tempDir)
  }

  private constructor(dir: string, tempDir: string | undefined) {
    this.dir = dir
    this.#tempDir = tempDir
  }

  /**
   * The Cairn version and build ID, separated by a space, for comparison with the version installed
   * on a target host.
   */
  get version(): string {
    const text = readFileSync(join(this.dir, 'package.json'), 'utf8')
    return ['version', 'build']
      .map((name) => new RegExp(`"${name}": "([^"]*)"`).exec(text)?.[1])
      .join(' ')
  }

  /** The deploy script that runs on each host. */
  get script(): string {
    return readFileSync(join(this.dir, 'deploy.sh'), 'utf8')
  }

  /** Returns the path of the Node binary for each available CPU architecture. */
  nodeBinaries(extraBinary: string | undefined): ReadonlyMap<string, string> {
    const nodes = new Map<string, string>()
    if (LOCAL_ARCH !== undefined) nodes.set(LOCAL_ARCH, process.execPath)
    if (extraBinary !== undefined) nodes.set(readElfArch(extraBinary), resolve(extraBinary))
    return nodes
  }

  /**
   * Creates the archive to upload to hosts with the CPU architecture `arch`. `node` is the path of
   * the Node binary to include, or undefined if the host already has the right one.
   */
  async pack(
    arch: string,
    node: string | undefined,
    settings: string | undefined,
  ): Promise<Payload> {
    const stage = mkdtempSync(join(tmpdir(), 'cairn-stage-'))
    try {
      const excluded = ['lib', 'node', 'node_modules']
      if (settings !== undefined) excluded.push('cairn.toml')
      for (const name of readdirSync(this.dir)) {
        if (!excluded.includes(name)) symlinkSync(join(this.dir, name), join(stage, name))
      }
      if (node !== undefined) symlinkSync(node, join(stage, 'node'))
      if (settings !== undefined) symlinkSync(resolve(settings), join(stage, 'cairn.toml'))
      const library = arch === LOCAL_ARCH ? libatomic() : undefined
      if (library !== undefined) {
        mkdirSync(join(stage, 'lib'))
        symlinkSync(library, join(stage, 'lib/libatomic.so.1'))
      }
      // These flags work with GNU tar and with the bsdtar of macOS. The host sets owners and modes.
      const flags = ['-c', '-h', '-f', '-', '--use-compress-program', 'gzip -1']
      // Keeps macOS from adding a `._` file with each file's extended attributes.
      const env = { ...process.env, COPYFILE_DISABLE: '1' }
      const { stdout: bytes } = await run('tar', [...flags, '-C', stage, '.'], {
        encoding: 'buffer',
        maxBuffer: BYTES_MAX,
        env,
      })
      return { bytes, sha256: createHash('sha256').update(bytes).digest('hex') }
    } finally {
      rmSync(stage, { recursive: true })
    }
  }

  [Symbol.dispose](): void {
    if (this.#tempDir !== undefined) rmSync(this.#tempDir, { recursive: true })
  }
}

/**
 * Returns the version and file size of the running Node binary, separated by a space. A target host
 * that reports the same string needs no Node upload.
 */
export function nodeFingerprint(): string {
  return `${process.versions.node} ${statSync(process.execPath).size}`
}

/**
 * Returns the path of the libatomic shared library that this Node process has loaded, if any. The
 * library is uploaded with Node because minimal hosts lack it and may have no internet access.
 */
function libatomic(): string | undefined {
  return /\/\S*libatomic\.so\S*/.exec(readFileSync('/proc/self/maps', 'utf8'))?.[0]
}

/** Reads the CPU architecture from an ELF header, where 62 is x86_64 and 183 is aarch64. */
function readElfArch(file: string): string {
  const bytes = readBytes(file)
  const isElf = Buffer.from(bytes.subarray(0, 4)).toString('latin1') === '\u007FELF'
  const machine = isElf ? { 62: 'x86_64', 183: 'aarch64' }[bytes[18] ?? 0] : undefined
  if (machine === undefined) {
    throw invalid(`${file} is not a Linux executable for x86_64 or aarch64`)
  }
  return machine
}
