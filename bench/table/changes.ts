import { Instances } from '../../src/core/registry/instances.ts'
import { BlockBuilder } from '../../src/core/dns/compile/block-builder.ts'
import { buildServiceBlock } from '../../src/core/dns/compile/service-block.ts'
import { parseName } from '../../src/core/dns/name.ts'
import { Arena } from '../../src/core/dns/table/arena.ts'
import { createTable } from '../../src/core/dns/table/memory.ts'
import { NameIndex } from '../../src/core/dns/table/name-index.ts'
import { instancesOf, serviceOf, snapshotOf } from './services.ts'
import { cpuNs, makeSubject } from './subject.ts'

const OPS = 20_000
const ROUNDS = 7

/** Measures the cost of changing one service: compiling, storing, and end to end. */
export function measureChanges(): void {
  console.log('\n| one change of a service with 10 instances | µs |\n|---|---|')
  const service = serviceOf('order-service', instancesOf(0, 10))
  const builder = new BlockBuilder()
  const note = 'h'
  const apex = parseName('nacos.')
  const options = { ttl: 1, answers: 0, failOpen: true, zone: 1, zones: [], apex } as const
  print('compile', () => buildServiceBlock(builder, service, options, note))
  print('publish: store the block, swap a pointer, free the old one', publishing(builder))
  for (const size of [1, 4, 50]) {
    print(`end to end, one of ${size} instances changed`, changing(size))
  }
  print('end to end, a new service with 10 instances', beginning())
}

function publishing(builder: BlockBuilder): () => void {
  const memory = createTable(1 << 26, 1, 2)
  const arena = new Arena(memory)
  const index = new NameIndex(memory, arena)
  const keys = Array.from({ length: 10_000 }, (_, i) => parseName(`service-${i}.nacos.`))
  for (const key of keys) index.put(key, builder.copyTo(memory, arena))
  let i = 0
  return () => {
    const key = keys[(i = (i + 7_919) % keys.length)]
    if (key !== undefined) arena.retire(index.put(key, builder.copyTo(memory, arena)))
    if (i % 8 === 0) arena.reclaim()
  }
}

/** Returns a step that publishes one new service, as during startup. */
function beginning(): () => void {
  let { table } = makeSubject(512)
  const services = Array.from({ length: OPS }, (_, n) => {
    const service = serviceOf(`service-${n}`, instancesOf(n * 10, 10))
    return { ref: service.ref, snapshot: snapshotOf(service) }
  })
  let i = 0
  return () => {
    const next = services[i++ % OPS]
    if (next !== undefined) table.publish(next.ref, next.snapshot)
    if (i % OPS === 0) table = makeSubject(512).table
  }
}

function changing(size: number): () => void {
  const { table } = makeSubject(64)
  const states = Array.from({ length: 200 }, (_, n) => {
    const before = instancesOf(n * 64, size)
    const after = Instances.of(before.list.with(0, { ...firstOf(before.list), healthy: false }))
    return [before, after].map((one) => snapshotOf(serviceOf(`service-${n}`, one)))
  })
  const refs = states.map((_, n) => serviceOf(`service-${n}`, instancesOf(0, 0)).ref)
  let i = 0
  return () => {
    const n = i % 200
    const snapshot = states[n]?.[Math.floor(i++ / 200) % 2]
    const ref = refs[n]
    if (ref !== undefined && snapshot !== undefined) table.publish(ref, snapshot)
    if (i % 8 === 0) table.finishRound(i)
  }
}

function firstOf<T>(list: readonly T[]): T {
  const [first] = list
  if (first === undefined) throw new Error('nothing to measure')
  return first
}

function print(name: string, run: () => void): void {
  const took = Array.from({ length: ROUNDS }, () => {
    const start = cpuNs()
    for (let i = 0; i < OPS; i++) run()
    return (cpuNs() - start) / 1_000 / OPS
  }).toSorted((a, b) => a - b)
  console.log(`| ${name} | ${(took[ROUNDS >> 1] ?? 0).toFixed(2)} |`)
}
