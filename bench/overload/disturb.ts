/** `disturb.ts SCENE SECONDS SHARE HOST PID...` disturbs servers, and then ends by itself. */
import { spawn } from 'node:child_process'
import { Agent } from 'node:http'
import { SERVER_CORE, sleep } from '../process.ts'
import { send } from './site.ts'

const [scene = '', seconds = '', share = '', host = '', ...pids] = process.argv.slice(2)
const until = performance.now() + Number(seconds) * 1_000

function signal(name: NodeJS.Signals, targets: readonly string[] = pids): void {
  for (const pid of targets) process.kill(Number(pid), name)
}

/** Lets the servers run in turn, because they share a core. */
async function throttle(runMs: number): Promise<void> {
  signal('SIGSTOP')
  for (; performance.now() < until; await sleep(100 - pids.length * runMs)) {
    for (const pid of pids) {
      signal('SIGCONT', [pid])
      await sleep(runMs)
      signal('SIGSTOP', [pid])
    }
  }
  signal('SIGCONT')
}

async function flood(agent: Agent): Promise<void> {
  const route = 'PUT /nacos/v1/ns/instance/beat?serviceName=flood&ip=127.0.0.4&port=1'
  while (performance.now() < until) await send(host, route, agent)
}

if (scene === 'crowded') {
  const loop = ['-c', `${SERVER_CORE}`, 'timeout', seconds, 'sh', '-c', 'while :; do :; done']
  for (let i = pids.length; i < 100 / Number(share); i++) spawn('taskset', loop)
} else if (scene === 'throttle') {
  await throttle(Number(share))
} else if (scene === 'flood') {
  const agents = [true, false].map(
    (keepAlive) => new Agent({ keepAlive, localAddress: '127.0.0.4' }),
  )
  await Promise.all(agents.flatMap((agent) => Array.from({ length: 1_000 }, () => flood(agent))))
} else if (scene === 'pause') {
  signal('SIGSTOP')
  await sleep(until - performance.now())
  signal('SIGCONT')
} else if (scene === 'calm') await sleep(until - performance.now())
else throw new Error(`unknown scene: ${scene}`)
