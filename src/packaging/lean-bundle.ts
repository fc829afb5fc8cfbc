/**
 * esbuild plugins that save memory and start time. V8 holds the source text of every loaded file,
 * and each thread loads its own copy of every built-in module that it imports.
 */
import { dirname, join, relative } from 'node:path'
import type { Plugin } from 'esbuild'

/**
 * Replaces imports of built-in modules with `process.getBuiltinModule`. An ES import evaluates
 * every export of the module, including those that Node.js loads on demand: `node:http` would load
 * undici, and `node:fs` would load streams into threads that use none.
 */
export const leanBuiltins: Plugin = {
  name: 'lean-builtins',
  setup(builder) {
    const root = builder.initialOptions.absWorkingDir ?? '.'
    builder.onResolve({ filter: /^node:/ }, ({ path, importer, kind }) => {
      if (kind !== 'import-statement') return undefined
      // Each importer gets its own copy, which is reduced to the exports that the importer uses.
      const suffix = `?${encodeURIComponent(relative(root, importer))}`
      return { path, suffix, namespace: 'builtin', sideEffects: false }
    })
    builder.onLoad({ filter: /^/, namespace: 'builtin' }, ({ path }) => {
      const module = `process.getBuiltinModule('${path}')`
      const names = Object.keys(process.getBuiltinModule(path) ?? {})
      const lines = names.map(
        (name) => `export const ${name} = /* @__PURE__ */ (() => ${module}.${name})()`,
      )
      return { contents: [...lines, `export default /* @__PURE__ */ ${module}`].join('\n') }
    })
  },
}

/**
 * The modules that a bundled file requires for features that Cairn does not use, by the path of
 * that file below `node_modules`.
 */
const UNUSED: Readonly<Record<string, readonly string[]>> = {
  // `inject()`, which only tests call.
  'fastify/fastify.js': ['light-my-request'],
  // No route has a schema.
  'fastify/lib/schema-controller.js': [
    '@fastify/ajv-compiler',
    '@fastify/fast-json-stringify-compiler',
  ],
  // No plugin requires a version of Fastify.
  'fastify/lib/plugin-utils.js': ['semver'],
  // Fastify's `trustProxy`, `https` and `http2` options are not set.
  'fastify/lib/request.js': ['@fastify/proxy-addr'],
  'fastify/lib/server.js': ['node:https', 'node:http2'],
  'pino/lib/transport.js': ['thread-stream'],
  'prom-client/index.js': ['./lib/pushgateway', './lib/cluster', './lib/worker'],
}

/** Replaces each module in `UNUSED` with one that throws when it is used. */
export const omitUnused: Plugin = {
  name: 'omit-unused',
  setup(builder) {
    const paths = Object.values(UNUSED).flat()
    const filter = new RegExp(`^(?:${paths.join('|')})$`)
    builder.onResolve({ filter }, ({ path, importer }) => {
      const file = importer.split('/node_modules/').at(-1) ?? ''
      return UNUSED[file]?.includes(path) === true ? { path, namespace: 'omitted' } : undefined
    })
    builder.onLoad({ filter: /^/, namespace: 'omitted' }, ({ path }) => ({
      contents: `function fail() { throw new Error('${path} is omitted from the build of Cairn') }
        module.exports = new Proxy(fail, { get: fail })`,
    }))
  },
}

/**
 * Keeps `root` and its static imports in one chunk. esbuild makes a chunk for each combination of
 * dynamic imports that share a module, and Node needs over a millisecond to load each. So every
 * dynamic import also imports `root`, which is loaded by then.
 */
export function singleChunk(root: string): Plugin {
  return {
    name: 'single-chunk',
    setup(builder) {
      const resolveDir = builder.initialOptions.absWorkingDir ?? '.'
      builder.onResolve({ filter: /^\..*\.ts$/ }, ({ path, importer, kind }) => {
        if (kind !== 'dynamic-import') return undefined
        return { path: relative(resolveDir, join(dirname(importer), path)), namespace: 'lazy' }
      })
      builder.onLoad({ filter: /^/, namespace: 'lazy' }, ({ path }) => ({
        contents: `import './${root}'; export * from './${path}'`,
        resolveDir,
      }))
    },
  }
}
