import { registerHooks } from 'node:module'

// Node's watch mode (`npm run dev`) sets this variable. It makes each worker thread post its
// imports to the parent, which would take those messages for the worker's results.
delete process.env['WATCH_REPORT_DEPENDENCIES']

// Relative imports name their files exactly, so skip Node's file lookup for about 2,500 imports.
registerHooks({
  resolve(specifier, context, next) {
    if (!/^\.\.?\/.*\.ts$/.test(specifier)) return next(specifier, context)
    const { href } = new URL(specifier, context.parentURL)
    return { url: href, format: 'module-typescript', shortCircuit: true }
  },
})

const { run } = await import('./app/run.ts')
await run()
