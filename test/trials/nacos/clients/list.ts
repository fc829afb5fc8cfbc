import { readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { crc32 } from 'node:zlib'

/** Cache directory for downloaded client packages. */
export const CACHE: string = fileURLToPath(new URL('../../../../.cache/clients/', import.meta.url))

export interface Packages {
  /** Command that fetches the packages and creates `needs`. Runs in this file's directory. */
  readonly prepare: readonly string[]
  readonly needs: string
}

/** An unmodified client of Nacos, and the program that drives it. */
export interface ClientProgram extends Packages {
  readonly name: string
  /** Returns the command line, given the drivers' directory. SERVER and NAMESPACE are appended. */
  run(folder: string): readonly string[]
  /** Whether the driver also supports naming commands. */
  readonly hasNaming?: boolean
  /** The client can be shut down while its program lives on. */
  readonly canLeave?: boolean
  /** Whether the client uses gRPC and so receives pushed changes. */
  readonly isConnected?: boolean
  readonly takesUdpPushes?: boolean
  /** Whether the client takes the labels of its connections from `nacos_app_conn_labels`. */
  readonly hasLabels?: boolean
  readonly lacksTls?: boolean
  /** Whether an outage of several seconds can break the client. See the README's known limits. */
  readonly needsQuickRestart?: boolean
  /** Whether a listener keeps the content of a deleted config. See the README's known limits. */
  readonly ignoresDeletions?: boolean
  /** Whether the client can hang if a config changes while it fetches an earlier change. */
  readonly hangsOnOverlappingChanges?: boolean
  /** Whether `.ci/run clients` runs the client. */
  readonly isInCi?: boolean
}

const PYTHON = `${CACHE}python-2.0`
const GO = `${CACHE}go-${checksum('go/main.go', 'go/go.mod')}`
const PYTHON_3 = `${CACHE}python-${checksum('python-3.txt')}`
const RUST = `${CACHE}rust-0.8`

/** Returns a checksum of files in this directory, so that changed sources get a new cache entry. */
function checksum(...files: readonly string[]): number {
  return crc32(Buffer.concat(files.map((file) => readFileSync(new URL(file, import.meta.url)))))
}

export function shell(script: string): readonly string[] {
  return ['sh', '-ec', script]
}

export function java(version: string): ClientProgram {
  const jars = `${CACHE}java-${version}`
  const copy = `dependency:copy-dependencies -DoutputDirectory='${jars}'`
  return {
    name: `Java nacos-client ${version}`,
    prepare: shell(`mvn -B -q -f java.pom.xml -Dnacos=${version} ${copy}`),
    needs: jars,
    run: (folder) => ['java', '-cp', `${jars}/*`, `${folder}/java.java`],
    hasNaming: true,
    canLeave: true,
    isConnected: !version.startsWith('1.'),
    takesUdpPushes: version.startsWith('1.'),
    hasLabels: version.localeCompare('2.3.2', 'en', { numeric: true }) >= 0,
  }
}

export const PYTHON_3_CLIENT: ClientProgram = {
  name: 'Python nacos-sdk-python 3.2.0',
  prepare: shell(`python3 -m venv '${PYTHON_3}'; '${PYTHON_3}/bin/pip' install -q -r python-3.txt`),
  needs: PYTHON_3,
  run: (folder) => [`${PYTHON_3}/bin/python3`, `${folder}/python-3.py`],
  needsQuickRestart: true,
  hasLabels: true,
  isInCi: true,
  hasNaming: true,
  canLeave: true,
  isConnected: true,
}

export const CLIENTS: readonly ClientProgram[] = [
  {
    name: 'Node.js, Cairn client',
    prepare: [],
    needs: fileURLToPath(new URL('../../../../src/client', import.meta.url)),
    run: (folder) => [process.execPath, `${folder}/cairn.mjs`],
    hasNaming: true,
    canLeave: true,
    isConnected: true,
    // Its login would use TLS too, but the test server enables TLS only for gRPC.
    lacksTls: true,
  },
  { ...java('1.4.8'), isInCi: true },
  java('2.2.3'),
  java('2.5.1'),
  java('3.0.3'),
  { ...java('3.2.1'), isInCi: true },
  {
    name: 'Python nacos-sdk-python 2.0.11',
    prepare: shell(
      `python3 -m venv '${PYTHON}'; '${PYTHON}/bin/pip' install -q nacos-sdk-python==2.0.11`,
    ),
    needs: PYTHON,
    run: (folder) => [`${PYTHON}/bin/python3`, `${folder}/python-2.0.py`],
  },
  PYTHON_3_CLIENT,
  {
    name: 'Go nacos-sdk-go 2.3.6',
    prepare: shell(`cd go; CGO_ENABLED=0 go build -buildvcs=false -o '${GO}/client' .`),
    needs: `${GO}/client`,
    run: () => [`${GO}/client`],
    hasLabels: true,
    isInCi: true,
    hasNaming: true,
    canLeave: true,
    isConnected: true,
  },
  {
    name: 'Node.js nacos 2.6.3',
    prepare: [],
    needs: fileURLToPath(new URL('../../../../node_modules/nacos', import.meta.url)),
    run: (folder) => [process.execPath, `${folder}/node-2.6.mjs`],
    hasNaming: true,
  },
  {
    name: 'Rust nacos-sdk-rust-binding-node 0.8.0',
    prepare: shell(
      `npm install --silent --ignore-scripts --prefix '${RUST}' nacos-sdk-rust-binding-node@0.8.0`,
    ),
    needs: RUST,
    run: (folder) => [process.execPath, `${folder}/rust-0.8.mjs`, RUST],
    ignoresDeletions: true,
    hangsOnOverlappingChanges: true,
    hasNaming: true,
    isConnected: true,
    lacksTls: true,
  },
]
