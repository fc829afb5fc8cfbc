import { readdirSync, readFileSync } from 'node:fs'

import { CLIENT_CORE, run } from '../process.ts'

/**
 * Placements of Cairn's threads. `shared` puts all on the server's core. `apart` reserves that core
 * for the DNS threads and moves the rest to the generator's core, where the generator has real-time
 * priority and sleeps between bursts.
 */
export const PLACEMENTS = ['shared', 'apart'] as const
export type ThreadPlacement = (typeof PLACEMENTS)[number]

/** Pins a process's threads. With `apart`, each DNS worker gets one of the server's `cores`. */
export async function pinThreads(
  pid: number,
  where: ThreadPlacement,
  cores: readonly number[],
): Promise<void> {
  for (const thread of readdirSync(`/proc/${pid}/task`)) {
    const name = readFileSync(`/proc/${pid}/task/${thread}/comm`, 'utf8')
    const worker = /^dns-(\d+)/.exec(name)?.[1]
    const core = worker === undefined ? undefined : cores[Number(worker) % cores.length]
    const to = where === 'apart' ? (core ?? CLIENT_CORE) : cores.join(',')
    await run(['taskset', '-cp', String(to), thread])
  }
}
