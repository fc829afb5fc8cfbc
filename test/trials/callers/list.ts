// The callers of docs/callers.md. Each calls a provider for every request to its port.
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { crc32 } from 'node:zlib'
import type { Nacos } from '../../../src/client/index.ts'
import { CADDY, HAPROXY, NGINX, type Balancer } from '../../support/balancers.ts'
import { recipe } from '../../support/recipe.ts'
import { MAIN } from '../../support/server.ts'
import { DUBBO, DUBBO_JARS } from '../nacos/applications/dubbo.ts'
import { buildSpringArguments, SPRING } from '../nacos/applications/spring.ts'
import { CACHE, java, PYTHON_3_CLIENT, shell, type Packages } from '../nacos/clients/list.ts'

export interface CallingProgram {
  readonly name: string
  /** Returns the command of a caller that listens on `port`. */
  readonly command?: (port: number, folder: string) => readonly string[]
  /** Returns the host to call, for a caller that runs in the trial's own process. */
  readonly pickHost?: (nacos: Nacos) => Promise<string>
  readonly usesNacos?: true
  readonly ignoresWeights?: true
  /** True if shares lie between the weights and equal shares, depending on the request rate. */
  readonly dilutesWeights?: true
  /** True if requests fail while Cairn is down. */
  readonly needsCairn?: true
  /** The time that the caller needs to follow a change, if that is more than `DELAY_MS`. */
  readonly delayMs?: number
}

/** The delay that the manual promises. */
export const DELAY_MS = 5_000

const REGISTRY = '127.0.0.1:8848'
const JAVA_VERSIONS = ['1.4.8', '3.2.1']
/** Without it, each response of the JDK's HTTP server waits for a delayed ACK. */
const NO_DELAY = '-Dsun.net.httpserver.nodelay=true'
const LOCATOR = join(import.meta.dirname, 'Locator.java')
const JAVA_CALLER = join(import.meta.dirname, '../nacos/applications/Caller.java')
const PYTHON_CALLER = join(import.meta.dirname, 'caller.py')
const GO_SOURCE = join(import.meta.dirname, '../nacos/clients/go/caller/main.go')
const LOCATOR_CLASSES = `${CACHE}locator-${crc32(readFileSync(LOCATOR))}`
const GO_CALLER = `${CACHE}go-caller-${crc32(readFileSync(GO_SOURCE))}`
const NEW_NGINX = `${CACHE}nginx-1.31`

export const PACKAGES: readonly Packages[] = [
  ...JAVA_VERSIONS.map(java),
  PYTHON_3_CLIENT,
  SPRING,
  DUBBO,
  {
    prepare: ['javac', '-proc:none', '-d', LOCATOR_CLASSES, '-cp', `${DUBBO_JARS}/*`, LOCATOR],
    needs: LOCATOR_CLASSES,
  },
  {
    prepare: shell(`cd go; CGO_ENABLED=0 go build -buildvcs=false -o '${GO_CALLER}' ./caller`),
    needs: GO_CALLER,
  },
  {
    prepare: shell(`micromamba create -y -q -p '${NEW_NGINX}' -c conda-forge nginx=1.31.1`),
    needs: NEW_NGINX,
  },
]

/** Returns the command of Locator.java, with a system property. */
export function dubboCommand(property: string, ...args: readonly string[]): readonly string[] {
  const classPath = `${LOCATOR_CLASSES}:${DUBBO_JARS}/*`
  return ['java', NO_DELAY, `-D${property}`, '-cp', classPath, 'shop.Locator', ...args]
}

function proxyCaller(name: string, balancer: Balancer): CallingProgram {
  return {
    name,
    command(port, folder) {
      const file = join(folder, 'proxy.conf')
      writeFileSync(file, balancer.complete(recipe(balancer.name, '127.0.0.1', 53), port))
      return [...balancer.command, file]
    },
  }
}

/** Debian's nginx, with `cairn service watch` beside it until nginx ends. */
function watchedNginx(): CallingProgram {
  return {
    name: 'nginx, watch',
    command(port, folder) {
      const file = join(folder, 'proxy.conf')
      const block = recipe('nginx-watch', '127.0.0.1', 53).replace('/etc/nginx/cairn', folder)
      writeFileSync(file, NGINX.complete(block, port))
      const nginx = [...NGINX.command, file].join(' ')
      const watch = `${process.execPath} ${MAIN} service watch orders --to . --dns-server 127.0.0.1`
      const script = `${watch} --once
        setpriv --pdeathsig TERM ${watch} --run '${nginx} -s reload' & exec ${nginx}`
      return ['sh', '-c', script]
    },
  }
}

function javaCaller(version: string): CallingProgram {
  const program = ['java', NO_DELAY, '-cp', `${java(version).needs}/*`, JAVA_CALLER]
  return {
    name: `Java ${version}`,
    command: (port) => [...program, REGISTRY, '', '', String(port), 'orders', 'unused'],
    usesNacos: true,
  }
}

function springCaller(name: string, settings: Readonly<Record<string, string>>): CallingProgram {
  return {
    name,
    command(port) {
      const all = { ...settings, 'server.port': port, provider: 'orders' }
      return ['java', ...buildSpringArguments('shop', { address: REGISTRY }, all)]
    },
    usesNacos: true,
  }
}

function dubboCaller(level: 'application' | 'interface'): CallingProgram {
  const property = `dubbo.application.service-discovery.migration=FORCE_${level.toUpperCase()}`
  return {
    name: `Dubbo by ${level}`,
    command: (port) => dubboCommand(property, 'consumer', String(port)),
    usesNacos: true,
    ignoresWeights: true,
    delayMs: 10_000,
  }
}

export const CALLERS: readonly CallingProgram[] = [
  { name: 'glibc', pickHost: () => Promise.resolve('orders.nacos'), needsCairn: true },
  proxyCaller('HAProxy', HAPROXY),
  proxyCaller('nginx, SRV', {
    ...NGINX,
    name: 'nginx-srv',
    // This build's default group does not exist in Debian.
    command: [`${NEW_NGINX}/sbin/nginx`, '-g', 'user nobody nogroup;', ...NGINX.command.slice(1)],
  }),
  watchedNginx(),
  // The order of a fresh answer follows the weights, which shows at few requests per second.
  { ...proxyCaller('nginx, older', NGINX), dilutesWeights: true, needsCairn: true },
  { ...proxyCaller('Caddy', CADDY), needsCairn: true },
  ...JAVA_VERSIONS.map(javaCaller),
  { name: 'Go', command: (port) => [GO_CALLER, String(port)], usesNacos: true },
  {
    name: 'Python',
    command: (port) => [`${PYTHON_3_CLIENT.needs}/bin/python3`, PYTHON_CALLER, String(port)],
    usesNacos: true,
  },
  { name: 'Node', pickHost: async (nacos) => (await nacos.pick('orders')).ip, usesNacos: true },
  springCaller('Spring, Nacos balancer', { 'spring.cloud.loadbalancer.nacos.enabled': 'true' }),
  { ...springCaller('Spring, default', {}), ignoresWeights: true },
  dubboCaller('application'),
  dubboCaller('interface'),
]
