/**
 * `lab.ts PLAN` carries out a `LabPlan` in namespaces of its own, and prints a `LabReport`.
 *
 * Every fault strikes a service of its own, so no fault has to wait until another has been repaired
 * and forgotten. All servers watch the same faults. The lab has two phases:
 *
 * 1. The callers call services without faults. That shows the instances' shares, and proves that no
 *    request is lost without a cause.
 * 2. The faults strike in a random order and at random moments, several at a time. A server's
 *    callers call a service from just before its fault until shortly after that server has removed
 *    the instance from DNS. Later requests could not fail, and would only load the host.
 */
import { randomInt } from 'node:crypto'
import { constants, setPriority } from 'node:os'
import { errorMessage } from '../../../src/kernel/errors.ts'
import { enterNamespaces } from '../../../test/support/network.ts'
import { sleep } from '../../process.ts'
import { Contender, type Outcomes } from './contender.ts'
import type { Instance } from './instance.ts'
import type { LabPlan, LabReport, Layout, Scenario } from './plan.ts'
import { Services, type Service } from './services.ts'
import { prepareHostLosses, Site } from './site.ts'
import { runThrottled } from './throttle.ts'

/** The services of each layout in the first phase. A caller sends them 600 requests in all. */
const CALM_SERVICES = 2
const CALM_MS = 30_000
/** The callers begin up to this long before a fault. */
const LEAD_MAX_MS = 1_000
/** The callers go on for this long after an instance has left DNS, in case a cache still has it. */
const TAIL_MS = 1_000
/** Consul's next check can be 10 s away, and then needs 10 s to time out. */
const FAULT_MAX_MS = 30_000
const POLL_MS = 250
/** Above this share of all cores, requests may time out only because their caller has to wait. */
const BUSY_MAX = 0.9

interface PlannedFault extends Scenario {
  readonly service: Service
  readonly victim: Instance
}

enterNamespaces()
const plan = JSON.parse(process.argv[2] ?? '') as LabPlan
const report: LabReport = { losses: [], shares: [], failures: {}, notes: [] }
/** The servers that have not failed. */
const contenders = new Set<Contender>()

raisePriority()
const site = new Site(plan.folder)
if (plan.scenarios.some(({ fault }) => fault === 'Lost host')) prepareHostLosses()
const services = new Services()
const calmServices = await addCalmServices()
const faults = await planFaults()
await startContenders()
console.error('calling healthy services')
await Promise.all(Array.from(calmServices, ([layout, all]) => measureShares(layout, all)))
await measureFaults()
// The end of a namespace's first process ends all others.
process.stdout.write(JSON.stringify(report), () => process.exit())

/**
 * Instances and servers have hosts of their own at a real site. So this process and the servers
 * that it starts get a core before the callers' many threads do.
 */
function raisePriority(): void {
  try {
    setPriority(constants.priority.PRIORITY_HIGH)
  } catch {
    // Root in a container may lack that right. The lab then relies on an idle host.
  }
}

async function addCalmServices(): Promise<ReadonlyMap<Layout, readonly Service[]>> {
  const byLayout = new Map<Layout, readonly Service[]>()
  for (const layout of plan.layouts) {
    const added = Array.from({ length: CALM_SERVICES }, () => services.add(layout, 'tcp'))
    byLayout.set(layout, await Promise.all(added))
  }
  return byLayout
}

/** Returns the faults in a random order. The three instances take turns as the victim. */
async function planFaults(): Promise<PlannedFault[]> {
  const planned: PlannedFault[] = []
  for (const scenario of plan.scenarios) {
    for (let n = 0; n < plan.faults; n++) {
      const service = await services.add(scenario.layout, scenario.check)
      const victim = service.instances[n % service.instances.length] as Instance
      planned.splice(randomInt(planned.length + 1), 0, { ...scenario, service, victim })
    }
  }
  return planned
}

async function startContenders(): Promise<void> {
  for (const server of plan.servers) {
    console.error(`starting ${server.name}`)
    try {
      contenders.add(await Contender.start(server, plan, site, services.all))
    } catch (error) {
      report.failures[server.name] = errorMessage(error)
    }
  }
}

/** Runs a measurement for all servers at once. If it throws, that server drops out. */
async function withEachContender(measure: (contender: Contender) => Promise<void>): Promise<void> {
  const measureOrFail = async (contender: Contender): Promise<void> => {
    try {
      await measure(contender)
    } catch (error) {
      report.failures[contender.name] ??= errorMessage(error)
      contenders.delete(contender)
    }
  }
  await Promise.all(Array.from(contenders, measureOrFail))
}

function measureShares(layout: Layout, calm: readonly Service[]): Promise<void> {
  return withEachContender(async (contender) => {
    const end = sleep(plan.isTiny ? 1_000 : CALM_MS)
    const all = await Promise.all(calm.map((service) => contender.callUntil(service, end)))
    for (const language of Object.keys(plan.callers)) {
      const outcomes = all.flatMap((byLanguage) => byLanguage.get(language) ?? [])
      const responses = outcomes.filter((outcome) => outcome !== undefined)
      if (responses.length === 0) throw new Error(`${language} has reached no healthy instance`)
      if (responses.length < outcomes.length)
        report.notes.push(`With ${contender.name}, ${language} lost requests without any fault.`)
      const counts = Map.groupBy(responses, (position) => position).values()
      const percent = (100 * Math.max(...counts.map(({ length }) => length))) / responses.length
      report.shares.push({ server: contender.name, language, layout, percent })
    }
  })
}

async function measureFaults(): Promise<void> {
  if (faults.length === 0) return
  const measurements = faults.map((fault, n) => () => {
    if (n % 10 === 0) console.error(`fault ${n + 1} of ${faults.length}`)
    return measureFault(fault)
  })
  const busyShare = await runThrottled(measurements)
  console.error(`the cores were ${Math.round(100 * busyShare)}% busy`)
  if (busyShare > BUSY_MAX) report.notes.push('The host was not idle, which can cost requests too.')
}

async function measureFault(planned: PlannedFault): Promise<void> {
  const { service, victim, ...scenario } = planned
  const struck = sleep(Math.random() * LEAD_MAX_MS).then(() => victim.suffer(scenario.fault))
  const measured = withEachContender(async (contender) => {
    const end = struck.then(() => waitForRemoval(contender, planned))
    recordLosses(contender, scenario, await contender.callUntil(service, end))
  })
  await Promise.all([struck, measured])
  await victim.recover()
}

/** Returns shortly after the server has removed the victim, or at the fault's time limit. */
async function waitForRemoval({ name, server }: Contender, fault: PlannedFault): Promise<void> {
  const deadline = performance.now() + (plan.isTiny ? 2_000 : FAULT_MAX_MS)
  for (; performance.now() < deadline; await sleep(POLL_MS)) {
    const healthy = await server.listHealthy(fault.service)
    if (!healthy.includes(fault.victim.ip)) return sleep(TAIL_MS)
  }
  if (plan.isTiny) return
  const seconds = FAULT_MAX_MS / 1_000
  report.notes.push(`${name} missed a fault for ${seconds} s, and only that time is counted.`)
}

function recordLosses({ name: server }: Contender, scenario: Scenario, all: Outcomes): void {
  for (const [language, outcomes] of all) {
    const requests = outcomes.filter((outcome) => outcome === undefined).length
    report.losses.push({ ...scenario, server, language, requests })
  }
}
