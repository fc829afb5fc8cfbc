import { writeSync } from 'node:fs'
import { storeId, type WriteId } from '../../../src/core/store/ids.ts'
import { SqliteStore } from '../../../src/adapters/sqlite/sqlite-store.ts'
import { StorageThread } from '../../../src/adapters/sqlite/storage-thread.ts'

/**
 * The process that the durability tests kill. `writer.ts FILE DURABILITY FIRST COUNT` writes COUNT
 * consecutive numbers, about 1,000 per second, and prints each once it is acknowledged. Each write
 * sets two keys, so that a partial write can be detected.
 */
const SLOTS = 200
const PER_TICK = 10
const TICK_MS = 10

type Write = (number: number) => Promise<void>

/** Prints synchronously, so that the output survives a kill. */
function print(line: string): void {
  for (;;) {
    try {
      writeSync(1, `${line}\n`)
      return
    } catch (error) {
      // The pipe is full because the reader is behind.
      if (!(error instanceof Error && 'code' in error && error.code === 'EAGAIN')) throw error
    }
  }
}

function changesOf(number: number): readonly { key: string; value: string }[] {
  const slot = number % SLOTS
  const text = 'x'.repeat(number % 500)
  return ['a', 'b'].map((side) => ({ key: `${side}${slot}`, value: `${number} ${text}` }))
}

async function openDurable(path: string): Promise<{ write: Write; close: () => Promise<void> }> {
  const store = await SqliteStore.open(path)
  return {
    write: async (number) => {
      const id = storeId(`${number}`) as string as WriteId
      await store.commit({ id, expect: [], changes: changesOf(number) })
    },
    close: () => store[Symbol.asyncDispose](),
  }
}

/** Opens the control case: the same file without an fsync per commit. */
async function openCopy(path: string): Promise<{ write: Write; close: () => Promise<void> }> {
  const thread = new StorageThread({ path, durability: 'copy' }, () => undefined)
  await thread.opened()
  return {
    write: (number) =>
      new Promise((resolve) => {
        thread.write([{ expect: [], changes: changesOf(number) }], () => resolve())
      }),
    close: () => thread.close(),
  }
}

const [path = '', durability, first, count] = process.argv.slice(2)
const { write, close } = await (durability === 'copy' ? openCopy(path) : openDurable(path))
let next = Number(first)
const end = next + Number(count)
const writing: Promise<void>[] = []
await new Promise<void>((resolve) => {
  const timer = setInterval(() => {
    for (let i = 0; i < PER_TICK && next < end; i++) {
      const number = next++
      writing.push(write(number).then(() => print(`${number}`)))
    }
    if (next < end) return
    clearInterval(timer)
    resolve()
  }, TICK_MS)
})
await Promise.all(writing)
await close()
print('closed')
