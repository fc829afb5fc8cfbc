// Builds the callers and servers of `programs`, with the recipes of the manual in place.
import { cpSync, globSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { crc32 } from 'node:zlib'
import { readRecipe } from '../cluster/page-blocks.ts'
import { SPRING, SPRING_JARS } from '../nacos/applications/spring.ts'
import { fetchPackages } from '../nacos/client.ts'
import { CACHE, shell } from '../nacos/clients/list.ts'

const RECIPES = 'docs/callers.md'
const SOURCES = join(import.meta.dirname, 'programs')
/** A comment that stands for the manual's recipe of that name. */
const RECIPE_MARKER = /^\s*(?:\/\/|#) recipe:([\w-]+)$/gm

/** The completed text of each source file, by its path in `programs`. */
const FILES: ReadonlyMap<string, string> = new Map(
  globSync('**/*.*', { cwd: SOURCES })
    .toSorted()
    .map((path) => [path, withRecipes(readFileSync(join(SOURCES, path), 'utf8'))]),
)

/** The completed sources and what is built from them. A changed source gets a new directory. */
export const PROGRAMS: string = `${CACHE}direct-${crc32([...FILES.values()].join())}`
const VENV = `${CACHE}direct-python-${crc32(FILES.get('requirements.txt') ?? '')}`
const JARS = `${CACHE}direct-jars-${crc32(FILES.get('pom.xml') ?? '')}`

export const PYTHON: readonly string[] = [`${VENV}/bin/python3`, '-B']
/** These options only save CPU time and memory. */
export const JAVA: readonly string[] = ['java', '-XX:TieredStopAtLevel=1', '-XX:+UseSerialGC']
/** The options of `java` for Tomcat, HikariCP and the JDBC drivers. */
export const CLASS_PATH: readonly string[] = ['-cp', `${JARS}/*`]
/** The option of `java` with which the manual turns off the cache of addresses. */
export const NO_ADDRESS_CACHE = '-Dsun.net.inetaddr.ttl=0'

/** A program that calls names. Its command lacks the arguments `CLIENTS PAUSE_MS NAME…`. */
export interface Caller {
  readonly name: string
  readonly command: readonly string[]
}

export const REQUESTS: Caller = pythonCaller('requests')
export const HTTPX: Caller = pythonCaller('httpx')
export const GRPCIO: Caller = pythonCaller('grpcio')
export const FETCH: Caller = nodeCaller('fetch')
export const NODE_HTTP: Caller = nodeCaller('http')
export const GO_HTTP: Caller = { name: 'Go', command: [`${PROGRAMS}/bin/caller`, 'http'] }
export const GO_GRPC: Caller = { name: 'grpc-go', command: [`${PROGRAMS}/bin/caller`, 'grpc'] }

export function javaCaller(...options: readonly string[]): Caller {
  return { name: 'Java', command: [...JAVA, ...options, `${PROGRAMS}/HttpCaller.java`] }
}

export function springCaller(registry: string): Caller {
  const settings = [
    `-Dspring.cloud.nacos.server-addr=${registry}`,
    '-Dspring.cloud.nacos.config.import-check.enabled=false',
    '-Dspring.main.web-application-type=none',
  ]
  const classPath = ['-cp', `${PROGRAMS}/classes:${SPRING_JARS}/*`]
  return { name: 'Spring', command: [...JAVA, ...settings, ...classPath, 'direct.SpringCaller'] }
}

function pythonCaller(library: string): Caller {
  return { name: library, command: [...PYTHON, `${PROGRAMS}/caller.py`, library] }
}

function nodeCaller(library: string): Caller {
  return { name: `Node ${library}`, command: [process.execPath, `${PROGRAMS}/caller.mjs`, library] }
}

function withRecipes(source: string): string {
  return source.replaceAll(RECIPE_MARKER, (_, name: string) => `\n${readRecipe(RECIPES, name)}`)
}

/** Downloads the libraries and builds the programs, unless the cache has them. */
export function buildPrograms(): void {
  cpSync(SOURCES, PROGRAMS, { recursive: true, force: false })
  for (const [path, text] of FILES) writeFileSync(join(PROGRAMS, path), text)
  const build = (needs: string, script: string): void =>
    fetchPackages({ needs, prepare: shell(`cd '${PROGRAMS}'; ${script}`) })
  fetchPackages(SPRING)
  build(VENV, `python3 -m venv '${VENV}'; '${VENV}/bin/pip' install -q -r requirements.txt`)
  build(JARS, `mvn -B -q dependency:copy-dependencies -DoutputDirectory='${JARS}'`)
  build(`${PROGRAMS}/bin`, 'cd go; go build -buildvcs=false -o ../bin/ ./...')
  build(
    `${PROGRAMS}/classes`,
    `javac -proc:none -d classes -cp '${SPRING_JARS}/*' SpringCaller.java`,
  )
}
