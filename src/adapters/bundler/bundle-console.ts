import { readFileSync } from 'node:fs'
import { basename } from 'node:path'
import { fileURLToPath } from 'node:url'
import { build, stop } from 'esbuild'

/** The console's built files by name: `index.html` and the files served under `assets/`. */
export type ConsoleFiles = ReadonlyMap<string, Uint8Array>

export interface Bundle {
  readonly files: ConsoleFiles
  /** All source files of the bundle, relative to the project root. */
  readonly inputs: readonly string[]
}

const ROOT = fileURLToPath(new URL('../../../', import.meta.url))
const CONSOLE = `${ROOT}src/console/`

export async function bundleConsole(): Promise<Bundle> {
  const { metafile, outputFiles } = await build({
    absWorkingDir: ROOT,
    entryPoints: ['main.tsx', 'console.css', 'cairn.svg'].map((name) => CONSOLE + name),
    outdir: 'assets',
    entryNames: '[name]-[hash]',
    chunkNames: '[name]-[hash]',
    assetNames: '[name]-[hash]',
    write: false,
    bundle: true,
    splitting: true,
    minify: true,
    format: 'esm',
    platform: 'browser',
    target: 'es2022',
    loader: { '.svg': 'copy' },
    jsx: 'automatic',
    jsxImportSource: 'preact',
    legalComments: 'none',
    metafile: true,
    logLevel: 'silent',
  })
  // Otherwise the esbuild child process would live as long as this process.
  await stop()
  const files = new Map(outputFiles.map(({ path, contents }) => [basename(path), contents]))
  const page = readFileSync(`${CONSOLE}index.html`, 'utf8').replaceAll(
    /assets\/([\w-]+)(\.\w+)/g,
    (_all, name: string, extension: string) => {
      const built = [...files.keys()].find(
        (file) => file.startsWith(`${name}-`) && file.endsWith(extension),
      )
      if (built === undefined) throw new Error(`index.html refers to unknown ${name}${extension}`)
      return `assets/${built}`
    },
  )
  return {
    files: new Map([['index.html', new TextEncoder().encode(page)], ...files]),
    inputs: Object.keys(metafile.inputs),
  }
}
