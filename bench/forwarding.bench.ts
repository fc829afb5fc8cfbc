/**
 * Usage: forwarding.bench.ts [DIST], where DIST is an existing build.
 *        forwarding.bench.ts cost [--rows KIND:RATE,...] SUBJECT...
 */
import { runQueryCost } from './forwarding/cost.ts'

if (process.argv[2] === 'cost') await runQueryCost()
else await import('./forwarding/dead-domain.ts')
