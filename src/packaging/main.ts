import { enableCompileCache } from 'node:module'
import { findCompileCache } from './compile-cache.ts'

const cache = findCompileCache(process.env['XDG_RUNTIME_DIR'] ?? '', process.geteuid?.())
if (cache !== undefined) enableCompileCache(cache)

// A static import would be compiled before the cache is enabled.
const { run } = await import('../app/run.ts')
await run()
