/** Fuzzes the reader of upstream responses: `src/launcher/node test/fuzz/run-replies.ts [SECONDS]`. */
import { randomInt } from 'node:crypto'
import { fuzzReplies } from './reply-fuzz.ts'

const ROUND = 10_000
const deadline = performance.now() + Number(process.argv[2] ?? 600) * 1_000
let rounds = 0
let accepted = 0
for (; performance.now() < deadline && process.exitCode === undefined; rounds++) {
  const seed = randomInt(2 ** 31)
  const result = fuzzReplies(ROUND, seed)
  accepted += result.accepted
  for (const fault of result.faults.slice(0, 5)) console.error(`seed ${seed}: ${fault}`)
  if (result.faults.length > 0) process.exitCode = 1
}
console.log(`${rounds * ROUND} responses, ${accepted} accepted`)
