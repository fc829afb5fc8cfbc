/**
 * Real C libraries must get each instance first as often as its share says, although they sort the
 * addresses of an answer. Cairn, a forwarder and the client are three hosts in one subnet.
 */
import { readFileSync } from 'node:fs'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import type { Finding } from '../../../src/app/cli/doctor/finding.ts'
import { SeededRng } from '../../../src/kernel/rng.ts'
import { seedCount } from '../../support/long.ts'
import { CAN_CREATE_MACHINE, Machine } from '../../support/machine.ts'
import { COREDNS, HAS_COREDNS, hasProgram, hasServer, recipe } from '../../support/recipe.ts'
import { SEED } from '../../support/seed.ts'
import { eventually, MAIN } from '../../support/server.ts'
import { drawLayout, formatLayout, LOCAL_CLUSTER, sharesOf, type Layout } from './share-layouts.ts'

const CAN_RUN =
  CAN_CREATE_MACHINE &&
  ['/usr/bin/musl-gcc', '/usr/bin/gcc'].every(hasProgram) &&
  ['dnsmasq', 'unbound', 'named'].every((name) => hasServer(name, '-v'))
if (!CAN_RUN) console.warn('no root, gcc, musl-gcc or resolvers: the shares are not tested')

const CAIRN = '10.0.0.53'
const CAIRN_V6 = 'fd00::53'
/** For this host, the addresses .11 to .13 tie. The client prefers .12 and .13 to .11. */
const FORWARDER = '10.0.0.2'
const SET_UP = `
  ip link add br0 type bridge && ip link set br0 up
  ip addr add 10.0.0.254/24 dev br0 && ip addr add ${CAIRN_V6}/64 dev br0 nodad
  for host in forwarder:2 client:21 neighbour:14; do
    name=\${host%:*} number=\${host#*:}
    ip netns add $name && ip link add $name type veth peer name eth0 netns $name
    ip link set $name master br0 up && ip -n $name link set lo up && ip -n $name link set eth0 up
    ip -n $name addr add 10.0.0.$number/24 dev eth0 && ip -n $name route add default via ${CAIRN}
    ip -n $name addr add fd00::$number/64 dev eth0 nodad
    ip -n $name route add default via ${CAIRN_V6}
  done
  touch /etc/resolv.conf
  gcc -o /run/glibc /run/first-address.c
  musl-gcc -static -o /run/musl /run/first-address.c
`
const LOOKUPS = 300
/** The test compares about 2,000 shares, so it must allow more than the usual three. */
const DEVIATIONS_MAX = 6

const rng = new SeededRng(SEED)
const LAYOUTS = Array.from({ length: seedCount(200, 60) }, (_, i) => drawLayout(rng, `s${i}`))
const ORDERS = {
  name: 'orders',
  isV6: false,
  instances: [11, 12, 13].map((host) => {
    return { ip: `10.0.0.${host}`, weight: 1, cluster: LOCAL_CLUSTER, isCanary: false }
  }),
  percent: 0,
  prefersLocal: false,
}

let machine: Machine

const on = (host: string) => ['ip', 'netns', 'exec', host]
const cairn = (...words: string[]) => [process.execPath, MAIN, ...words]
const useResolver = (host: string, address: string) => {
  machine.write(`/etc/netns/${host}/resolv.conf`, `nameserver ${address}\n`)
}

/** Returns the first address and the size of each answer that a program on a host gets. */
function lookUp(host: string, name: string, libc = 'glibc') {
  const output = machine.succeeds(...on(host), `/run/${libc}`, String(LOOKUPS), name)
  return output
    .trim()
    .split('\n')
    .map((line) => ({ first: line.split(' ')[1], size: Number(line.split(' ')[2]) }))
}

/** Describes each instance that comes first too often or too seldom. */
function findSkews(layout: Layout, answers: ReturnType<typeof lookUp>) {
  return [...sharesOf(layout)].flatMap(([ip, share]) => {
    const count = answers.filter(({ first }) => first === ip).length
    const deviation = Math.sqrt(LOOKUPS * share * (1 - share))
    // The normal distribution underestimates how often a rare instance is drawn.
    const tolerance = deviation < 1e-3 ? 0.5 : DEVIATIONS_MAX * deviation + 2
    const isRight = Math.abs(count - LOOKUPS * share) <= tolerance
    return isRight ? [] : [`${ip} was first ${count} times in ${formatLayout(layout)}`]
  })
}

/** Checks the shares of `orders` on the neighbour, and that each answer has `size` addresses. */
async function expectOrders(size: number) {
  const name = 'orders.nacos'
  await eventually(() => {
    expect([...new Set(lookUp('neighbour', name).map((answer) => answer.size))]).toEqual([size])
  })
  expect(findSkews(ORDERS, lookUp('neighbour', name))).toEqual([])
}

function findShareCheck() {
  const doctor = cairn('doctor', 'orders.nacos', '--outside=off', '--output=json')
  const server = `--server=${machine.server.url.replace('127.0.0.1', CAIRN)}`
  const output = machine.inside(...on('neighbour'), 'env', 'CAIRN_CONFIG=', ...doctor, server)
  return (JSON.parse(output) as Finding[]).find(({ check }) => check === 'shares')
}

/** Runs a resolver on a host, and makes it the neighbour's name server. */
function startResolver(host: string, settings: string, ...command: string[]) {
  machine.write('/run/resolver.conf', settings)
  useResolver('neighbour', host === 'neighbour' ? '127.0.0.1' : FORWARDER)
  const resolver = machine.run(...on(host), ...command)
  return {
    async [Symbol.asyncDispose]() {
      machine.inside('sh', '-c', `ip netns pids ${host} | xargs kill -9`)
      await resolver.ended
    },
  }
}

function startDnsmasq(host: string, name: string) {
  const settings = `no-resolv\nuser=root\npid-file\n${recipe(name, CAIRN, 53)}`
  return startResolver(host, settings, '/usr/sbin/dnsmasq', '-k', '-C', '/run/resolver.conf')
}

/** For the neighbour, .12 and .13 tie, and .11 has no spare. */
async function expectOwnSpares() {
  await eventually(() => lookUp('neighbour', 'orders.nacos'))
  const answers = lookUp('neighbour', 'orders.nacos')
  expect(answers.filter(({ first, size }) => size !== (first === '10.0.0.11' ? 1 : 2))).toEqual([])
  expect(findSkews(ORDERS, answers)).toEqual([])
  expect(findShareCheck()).toMatchObject({ status: 'ok' })
}

const why = (...flags: string[]) =>
  machine.succeeds(...cairn('why', 'orders', `--server=${machine.server.url}`, ...flags))

describe.skipIf(!CAN_RUN)('the shares of instances', () => {
  beforeAll(async () => {
    machine = await Machine.start(
      '--dns.port=53',
      '--dns.warm-up=0s',
      '--server.listen=0.0.0.0,::',
      '--access.allow-unauthenticated=true',
      '--access.unlock-records=true',
      `--dns.localities=10.0.0.0/24=${LOCAL_CLUSTER},fd00::/64=${LOCAL_CLUSTER}`,
    )
    const source = readFileSync(new URL('first-address.c', import.meta.url), 'utf8')
    machine.write('/run/first-address.c', source)
    machine.succeeds('sh', '-ec', SET_UP)
    const server = `--server=${machine.server.url}`
    machine.write('/run/services.toml', [ORDERS, ...LAYOUTS].map(formatLayout).join('\n'))
    machine.succeeds(...cairn('apply', '/run/services.toml', server))
    machine.succeeds(...cairn('record', 'add', 'shop.example', 'ALIAS', 'orders.nacos', server))
    // The server notices a new address within seconds.
    useResolver('client', CAIRN_V6)
    await eventually(() => machine.succeeds(...on('client'), '/run/glibc', '1', 'orders.nacos'))
  })
  afterAll(() => machine?.[Symbol.asyncDispose]())

  test.each(['glibc', 'musl'])(`hold for %s in ${LAYOUTS.length} drawn layouts`, (libc) => {
    const skews = []
    let withSpare = 0
    for (const isV6 of [false, true]) {
      useResolver('client', isV6 ? CAIRN_V6 : CAIRN)
      for (const layout of LAYOUTS.filter((each) => each.isV6 === isV6)) {
        const answers = lookUp('client', `${layout.name}.nacos`, libc)
        skews.push(...findSkews(layout, answers))
        if (answers.some(({ size }) => size > 1)) withSpare++
      }
    }
    expect(skews).toEqual([])
    expect(withSpare).toBeGreaterThan(LAYOUTS.length / 2)
  })

  test('hold behind an ALIAS, whose answers have a spare too', () => {
    useResolver('client', CAIRN)
    const answers = lookUp('client', 'shop.example')
    expect(answers.every(({ size }) => size === 2)).toBe(true)
    expect(findSkews(ORDERS, answers)).toEqual([])
  })

  test('cairn why explains the spare', () => {
    expect(why('--client=10.0.0.21')).toContain('Spare: the second address')
    expect(why()).toContain('Spare: none, because 127.0.0.1 may be a resolver')
  })

  describe('on a host that sorts differently from the forwarder', () => {
    test('hold through a dnsmasq on that host', async () => {
      await using _ = startDnsmasq('neighbour', 'dnsmasq')
      await expectOwnSpares()
    })

    test('hold through a dnsmasq that names its clients', async () => {
      await using _ = startDnsmasq('forwarder', 'dnsmasq-only-cairn')
      await expectOwnSpares()
    })

    test.skipIf(!HAS_COREDNS)("hold through the README's CoreDNS", async () => {
      const settings = recipe('corefile', CAIRN, 53).replace('127.0.0.1', CAIRN)
      await using _ = startResolver('forwarder', settings, COREDNS, '-conf', '/run/resolver.conf')
      await expectOwnSpares()
    })

    test('hold through Unbound', async () => {
      const own = `server:\n interface: ${FORWARDER}\n access-control: 10.0.0.0/8 allow\n username: ""\n chroot: ""\n pidfile: ""\n`
      const command = ['/usr/sbin/unbound', '-d', '-c', '/run/resolver.conf']
      await using _ = startResolver(
        'forwarder',
        own + recipe('unbound-forward', CAIRN, 53),
        ...command,
      )
      await expectOrders(1)
    })

    test('hold through BIND', async () => {
      const own = 'options { directory "/run"; pid-file none; dnssec-validation no;'
      const root = `zone "." { type forward; forward only; forwarders { ${CAIRN}; }; };`
      const settings = recipe('bind', CAIRN, 53).replace('options {', own) + root
      const command = ['/usr/sbin/named', '-g', '-n', '1', '-c', '/run/resolver.conf']
      await using _ = startResolver('forwarder', settings, ...command)
      await expectOrders(1)
    })

    test('are skewed by an unknown dnsmasq, which doctor notices, until Cairn knows it', async () => {
      await using _ = startDnsmasq('forwarder', 'dnsmasq')
      await eventually(() => lookUp('neighbour', 'orders.nacos'))
      expect(findSkews(ORDERS, lookUp('neighbour', 'orders.nacos'))).not.toEqual([])
      expect(findShareCheck()).toMatchObject({
        status: 'warn',
        message: expect.stringContaining(`Cairn takes ${FORWARDER} for the client`),
        advice: expect.stringContaining('add-subnet=32,128'),
      })
      machine.write('/etc/resolv.conf', `nameserver ${CAIRN}\nnameserver ${FORWARDER}\n`)
      await expectOrders(1)
      expect(findShareCheck()).toMatchObject({ status: 'ok' })
    })
  })

  test("a program on Cairn's host gets a spare, although resolv.conf lists that host", () => {
    machine.write('/etc/resolv.conf', `nameserver ${CAIRN}\n`)
    const lines = machine.succeeds('/run/glibc', '20', 'orders.nacos').trim().split('\n')
    expect(lines.filter((line) => !line.endsWith(' 2'))).toEqual([])
  })
})
