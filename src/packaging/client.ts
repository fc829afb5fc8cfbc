import { execFileSync } from 'node:child_process'
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join, posix, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { gzipSync } from 'node:zlib'
import { build } from 'esbuild'
import about from '../../package.json' with { type: 'json' }
import { parseRecordJson } from '../kernel/json.ts'

const ROOT = fileURLToPath(new URL('../..', import.meta.url))
/**
 * The path of the package tarball: the first command-line argument, or `dist/nacos-client.tgz` by
 * default. The path does not affect the contents.
 */
const FILE = resolve(process.argv[2] ?? join(ROOT, 'dist/nacos-client.tgz'))
const ENTRIES = ['client/index.d.ts', 'client/undici.d.ts']
const DISPOSABLE = '/// <reference lib="esnext.disposable" />'

const workDir = mkdtempSync(join(tmpdir(), 'cairn-client-'))
try {
  const dir = join(workDir, 'package')
  await writeCode(dir)
  writeTypes(join(dir, 'types'))
  writeManifestAndDocs(dir)
  mkdirSync(dirname(FILE), { recursive: true })
  writeFileSync(FILE, gzipSync(archive(workDir), { level: 9 }))
} finally {
  rmSync(workDir, { recursive: true, force: true })
}

/** Bundles the client with only the parts of `kernel` and `core` that it uses. */
async function writeCode(dir: string): Promise<void> {
  await build({
    absWorkingDir: ROOT,
    entryPoints: ['src/client/index.ts', 'src/client/undici.ts'],
    outdir: dir,
    bundle: true,
    external: ['undici'],
    splitting: true,
    format: 'esm',
    platform: 'node',
    target: 'node22.12',
    logLevel: 'warning',
  })
}

/**
 * Writes the client's `.d.ts` files to `dir`. `tsc` emits one for every source file, so only those
 * reachable from the entry points are copied.
 */
function writeTypes(dir: string): void {
  const allTypesDir = join(workDir, 'types')
  const compiler = join(ROOT, 'node_modules/typescript/bin/tsc')
  const args = [compiler, '-p', join(ROOT, 'src/client'), '--outDir', allTypesDir]
  execFileSync(process.execPath, args, { stdio: 'inherit' })
  const files = new Set(ENTRIES)
  for (const file of files) {
    const text = readFileSync(join(allTypesDir, file), 'utf8').replaceAll(
      /(\bfrom |\bimport\()(['"])(\.[^'"]+)\.ts\2/g,
      (_all, before: string, quote: string, path: string) => {
        files.add(`${posix.join(posix.dirname(file), path)}.d.ts`)
        return `${before}${quote}${path}.js${quote}`
      },
    )
    mkdirSync(join(dir, dirname(file)), { recursive: true })
    // Projects without Node's types need this reference for `Symbol.asyncDispose`.
    const disposable = text.includes('asyncDispose') ? `${DISPOSABLE}\n` : ''
    writeFileSync(join(dir, file), disposable + text)
  }
}

function writeManifestAndDocs(dir: string): void {
  const { name, ...rest } = parseRecordJson(
    readFileSync(join(ROOT, 'src/client/package.json'), 'utf8'),
  )
  const { version, license } = about
  const manifest = { name, version, license, ...rest }
  writeFileSync(join(dir, 'package.json'), `${JSON.stringify(manifest, undefined, 2)}\n`)
  cpSync(join(ROOT, 'src/client/README.md'), join(dir, 'README.md'))
  cpSync(join(ROOT, 'LICENSE'), join(dir, 'LICENSE'))
}

/** Creates a reproducible tar archive, independent of the user and the build time. */
function archive(dir: string): Buffer {
  // The tar of macOS lacks the options for reproducible archives.
  if (process.platform === 'darwin') {
    const env = { ...process.env, COPYFILE_DISABLE: '1' }
    return execFileSync('tar', ['-cf', '-', '--format=ustar', '-C', dir, 'package'], { env })
  }
  const reproducible = ['--format=ustar', '--sort=name', '--mtime=@0', '--owner=0', '--group=0']
  const permissions = ['--numeric-owner', '--mode=u=rwX,go=rX']
  return execFileSync('tar', ['-c', ...reproducible, ...permissions, '-C', dir, 'package'])
}
