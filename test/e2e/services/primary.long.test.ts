// The rules for contests, restores and lockouts, against real databases and through the commands.

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Client } from 'pg'
import { describe, expect, test } from 'vitest'
import type { PrimaryResponse } from '../../../src/api/primary.ts'
import type { ChecksResponse } from '../../../src/api/services.ts'
import { HAS_POSTGRES, Postgres } from '../../support/databases/postgres.ts'
import { HAS_REDIS, Redis } from '../../support/databases/redis.ts'
import { DnsClient } from '../../support/dns-client.ts'
import { sendRequest } from '../../support/send-request.ts'
import { eventually, runCairn, TestServer, type CairnRunResult } from '../../support/server.ts'

if (!HAS_POSTGRES) console.warn('postgresql is not installed: skipping its contests')
if (!HAS_REDIS) console.warn('redis-server is not installed: skipping its contests')

interface Database {
  readonly host: string
  readonly port: number
}

const OPTIONS = { flags: ['--health.checks=true'] }
/** A check that timed out on a busy machine would end the login rule. */
const POSTGRES_CHECK =
  'type = "postgres", user = "check", password_file = "password", timeout = "30s"'

function addressOf({ host, port }: Database): string {
  return `${host}:${port}`
}

/** A Cairn server with the service `db`, whose name routes to the primary. */
class Site implements AsyncDisposable {
  #server: TestServer

  private constructor(server: TestServer) {
    this.#server = server
  }

  static async start(check: string, databases: readonly Database[]): Promise<Site> {
    const site = new Site(await TestServer.start(OPTIONS))
    const instances = JSON.stringify(databases.map(addressOf))
    const policy = `check = { ${check} }\nroute = "role=primary"`
    const file = `[service.db]\ninstances = ${instances}\n${policy}\n`
    writeFileSync(join(site.#server.folder, 'db.toml'), file)
    await site.apply('a check')
    return site
  }

  async apply(password: string): Promise<void> {
    writeFileSync(join(this.#server.folder, 'password'), password, { mode: 0o600 })
    expect(await this.run('apply', 'db.toml')).toMatchObject({ code: 0 })
  }

  run(...args: readonly string[]): Promise<CairnRunResult> {
    const { url, folder } = this.#server
    return runCairn([...args, '--server', url], { folder })
  }

  runAsStoppingUnit(...args: readonly string[]): Promise<CairnRunResult> {
    return runCairn([...args, '--server', this.#server.url], { env: { SERVICE_RESULT: 'success' } })
  }

  /** Restarts the server, restoring a backup if one is given. Returns the restore's output. */
  async restart(backup?: string): Promise<string> {
    const { folder } = this.#server
    await this.#server.stop('SIGKILL')
    const restore =
      backup === undefined ? undefined : await runCairn(['restore', backup], { folder })
    this.#server = await TestServer.start(OPTIONS, folder)
    return restore?.stdout ?? ''
  }

  /** Saves a backup and returns its path. */
  async backUp(): Promise<string> {
    const path = join(this.#server.folder, 'saved.backup')
    expect(await this.run('backup', path)).toMatchObject({ code: 0 })
    return path
  }

  async text(path: string): Promise<string> {
    return (await sendRequest(this.#server.url + path)).text()
  }

  /** Waits until the service has a state, and DNS returns the primary or has no address. */
  async expectState(state: PrimaryResponse['state'], primary?: Database): Promise<PrimaryResponse> {
    using dns = new DnsClient(this.#server.dns)
    return await eventually(async () => {
      const response = JSON.parse(
        await this.text('/cairn/v1/service/primary?serviceName=db'),
      ) as PrimaryResponse
      expect(response.state).toBe(state)
      expect(response.since === null).toBe(state !== 'contested' && state !== 'unconfirmed')
      const answers = primary === undefined ? [] : [{ data: primary.host }]
      expect(await dns.query('db.nacos', 'A')).toMatchObject({ rcode: 'NOERROR', answers })
      return response
    })
  }

  /** Waits for enough failed checks of a database to make it unhealthy, and returns their error. */
  waitForFailures({ host, port }: Database): Promise<string | undefined> {
    return eventually(async () => {
      const path = `/cairn/v1/instance/checks?serviceName=db&ip=${host}&port=${port}`
      const { results } = JSON.parse(await this.text(`${path}&ephemeral=false`)) as ChecksResponse
      expect(results.slice(0, 4).filter(({ result }) => result !== 'passed')).toHaveLength(4)
      return results[0]?.error
    })
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#server[Symbol.asyncDispose]()
  }
}

describe.concurrent('with real databases', () => {
  test.skipIf(!HAS_POSTGRES)(
    'a stale PostgreSQL copy gets the name neither by restarts nor by default',
    async () => {
      await using real = await Postgres.start({ host: '127.0.0.21' })
      await using copy = await real.startReplica({ host: '127.0.0.22' })
      await using site = await Site.start(POSTGRES_CHECK, [copy, real])
      await site.expectState('confirmed', real)
      await copy.promote()
      await site.expectState('contested')

      await real.stop()
      await site.restart()
      await site.waitForFailures(real)
      const { servers } = await site.expectState('contested')
      const position: unknown = expect.stringMatching(/^0\/[\dA-F]+$/)
      expect(servers).toMatchObject([
        { address: addressOf(real), order: 1, timeline: '1', position },
        { address: addressOf(copy), order: 2, timeline: '2', position },
      ])
      expect((await site.run('primary', 'db')).stdout).toMatch(
        /127\.0\.0\.21:\d+ +contested +first +connection refused +1 [^]*cairn primary db ADDRESS/,
      )

      await real.start()
      expect((await site.run('primary', 'db.nacos', addressOf(real))).stdout).toContain(
        `superseded: ${addressOf(copy)}`,
      )
      await site.expectState('confirmed', real)
      const late = await site.run('primary', 'db', addressOf(copy))
      expect(late.stderr).toContain(`has already named ${addressOf(real)}`)
      expect(late.code).not.toBe(0)

      await real.kill()
      await site.expectState('none')
      expect((await site.run('primary', 'db')).stdout).toMatch(/ADDRESS:PORT --force\n$/)
    },
  )

  test.skipIf(!HAS_POSTGRES)(
    'a backup from before a failover does not bring back the old primary',
    async () => {
      await using old = await Postgres.start({ host: '127.0.0.23' })
      await using successor = await old.startReplica({ host: '127.0.0.24' })
      await using site = await Site.start(POSTGRES_CHECK, [old, successor])
      await site.expectState('confirmed', old)
      const backup = await site.backUp()
      await old.kill()
      await successor.promote()
      await site.expectState('confirmed', successor)
      expect((await site.run('history', 'db')).stdout).toContain(
        `primary ${addressOf(old)} to ${addressOf(successor)}`,
      )

      // On a new host, only the backup's record is known, and the successor contradicts it.
      await using newHost = await Site.start(POSTGRES_CHECK, [])
      expect(await newHost.restart(backup)).toContain('may be out of date')
      await newHost.expectState('contested')

      // The only running server agrees with the backup, but the replaced record does not.
      await successor.stop()
      await old.start()
      expect(await site.restart(backup)).toContain('the primary of db is contested')
      await site.waitForFailures(successor)
      await site.expectState('contested')

      await successor.start()
      await old.follow(successor)
      for (const each of [site, newHost]) await each.expectState('confirmed', successor)
    },
  )

  test.skipIf(!HAS_POSTGRES)(
    'PostgreSQL stays in DNS with a changed password or no free connection',
    async () => {
      await using primary = await Postgres.start({ host: '127.0.0.25' })
      await using replica = await primary.startReplica({ host: '127.0.0.26' })
      await using site = await Site.start(POSTGRES_CHECK, [primary, replica])
      await site.expectState('confirmed', primary)

      await primary.run(`alter user "check" password 'another'`)
      await site.expectState('unconfirmed', primary)
      await site.restart()
      expect(await site.waitForFailures(primary)).toBe('postgres_28P01')
      await site.expectState('unconfirmed', primary)
      expect(await site.text('/metrics')).toMatch(
        /^cairn_primary_unconfirmed\{.*service="db"\} 1$/m,
      )
      await site.apply('another')
      await site.expectState('confirmed', primary)

      await primary.stop()
      await primary.start('max_connections=5')
      await site.expectState('confirmed', primary)
      await using connections = new AsyncDisposableStack()
      // Three of the five connections are reserved for superusers.
      for (const _ of [1, 2]) {
        await eventually(async () => {
          const { host, port } = primary
          const client = new Client({
            host,
            port,
            user: 'check',
            password: 'another',
            database: 'postgres',
          })
          await client.on('error', () => {}).connect()
          connections.defer(() => client.end())
        })
      }
      expect(await site.waitForFailures(primary)).toBe('postgres_53300')
      await site.expectState('unconfirmed', primary)

      await replica.promote()
      await site.expectState('contested')
      await site.run('instance', 'delete', 'db', addressOf(replica))
      await connections.disposeAsync()
      await site.expectState('confirmed', primary)
    },
  )

  test.skipIf(!HAS_REDIS)('the drain of a primary says how to end its sessions', async () => {
    await using primary = await Redis.start({ host: '127.0.0.41' })
    await using replica = await primary.startReplica({ host: '127.0.0.42' })
    await using site = await Site.start('type = "redis"', [primary, replica])
    await site.expectState('confirmed', primary)
    const step = 'end them with CLIENT KILL TYPE normal'
    expect((await site.run('instance', 'drain', 'db', addressOf(primary))).stderr).toContain(step)
    expect((await site.run('host', 'drain', primary.host)).stderr).toContain(step)
    const ofReplica = await site.run('instance', 'drain', 'db', addressOf(replica))
    expect(ofReplica).toMatchObject({ code: 0, stderr: expect.not.stringContaining('sessions') })
  })

  test.skipIf(!HAS_REDIS)(
    'an empty Redis does not get the name while the primary pauses',
    async () => {
      await using real = await Redis.start({ host: '127.0.0.27' })
      await using empty = await real.startReplica({ host: '127.0.0.28' })
      await real.run('SET', 'key', 'value')
      await using site = await Site.start('type = "redis"', [real, empty])
      await site.expectState('confirmed', real)
      await empty.kill()
      await empty.start()
      await site.expectState('contested')

      const pid = Number(/process_id:(\d+)/.exec(await real.run('INFO', 'server'))?.[1])
      process.kill(pid, 'SIGSTOP')
      await site.waitForFailures(real)
      const { servers } = await site.expectState('contested')
      expect(servers).toMatchObject([{ reports: null }, { reports: 'primary', position: '0' }])
      // A unit that removes its own instance when it stops decides nothing either.
      await site.runAsStoppingUnit('instance', 'delete', 'db', addressOf(real))
      expect((await site.expectState('contested')).servers[0]).toMatchObject({
        isRegistered: false,
      })

      process.kill(pid, 'SIGCONT')
      await site.apply('')
      await empty.follow(real)
      await site.expectState('confirmed', real)
    },
  )
})
