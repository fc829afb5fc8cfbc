// Finds out which of the servers with a TCP check are MySQL or MariaDB, whatever their ports are.
//
// MySQL speaks first, so a check only has to wait for its greeting. But a program that serves one
// connection at a time serves nobody else during that wait. So the wait depends on what the server
// has done before:
//
// - A server that greeted the last time, or that uses MySQL's port, gets the full wait.
// - An unknown server gets a short wait, which is enough for a MySQL server that is not busy.
// - Any other server gets none. Every tenth check closes only its own side of the connection, and
//   keeps reading. That blocks no program, and MySQL still sends its greeting. So Cairn notices a
//   greeting that was too late for the short wait, and a database in another program's place.

import type { Socket } from 'node:net'
import { evictOldest } from '../../kernel/evict-oldest.ts'
import type { Endpoint } from './endpoint.ts'
import { failLogin, GREETING_MS } from './mysql-handshake.ts'

export const MYSQL_PORT = 3306

/** How long the first check of a server waits for a greeting. */
const FIRST_WAIT_MS = 200
/** The checks that close their connection at once, between two that listen for a greeting. */
const CHECKS_WITHOUT_LISTENING = 9
/** Beyond these numbers of open connections to MySQL servers, a check closes its own at once. */
const LOGINS_MAX = { perServer: 8, total: 1_000 } as const
/**
 * The same for servers that are not known to be MySQL. After a start that is every server, and the
 * checks of thousands must not use up the file descriptors. Later checks examine the others.
 */
const EXAMINATIONS_MAX = 64
/** Beyond this number of servers, the one that was examined longest ago becomes unknown again. */
const SERVERS_MAX = 100_000

/** Closes the connections of passed TCP checks in a way that MySQL does not count as an error. */
export class MysqlServers {
  /**
   * By host and port: `mysql` for a server that greeted the last time. For any other server that
   * has been examined, the number of checks that remain until one listens again.
   */
  readonly #known = new Map<string, 'mysql' | number>()
  readonly #loginsByServer = new Map<string, number>()
  #logins = 0
  #examinations = 0

  /** Takes over a connected socket, and closes it. */
  close(socket: Socket, { host, port }: Pick<Endpoint, 'host' | 'port'>): void {
    const server = `${host} ${port}`
    const known = port === MYSQL_PORT ? 'mysql' : this.#known.get(server)
    if (known === 'mysql') this.#logIn(socket, server)
    else if (known === undefined) this.#examine(socket, server, FIRST_WAIT_MS)
    else if (known === 0) this.#examine(socket, server, 0)
    else {
      this.#known.set(server, known - 1)
      socket.destroy()
    }
  }

  #logIn(socket: Socket, server: string): void {
    const open = this.#loginsByServer.get(server) ?? 0
    if (open >= LOGINS_MAX.perServer || this.#logins >= LOGINS_MAX.total) {
      socket.destroy()
      return
    }
    this.#trackLogin(socket, server)
    failLogin(socket, GREETING_MS, (isMysql) => {
      // One missed greeting may be a hiccup of the database, so the next check waits a little too.
      if (!isMysql) this.#known.delete(server)
    })
  }

  #examine(socket: Socket, server: string, waitMs: number): void {
    if (this.#examinations >= EXAMINATIONS_MAX) {
      socket.destroy()
      return
    }
    this.#examinations++
    failLogin(socket, waitMs, (isMysql) => {
      this.#examinations--
      this.#known.delete(server)
      this.#known.set(server, isMysql ? 'mysql' : CHECKS_WITHOUT_LISTENING)
      evictOldest(this.#known, SERVERS_MAX)
      if (isMysql) this.#trackLogin(socket, server)
    })
  }

  #trackLogin(socket: Socket, server: string): void {
    this.#countLogin(server, 1)
    socket.once('close', () => this.#countLogin(server, -1))
  }

  #countLogin(server: string, change: number): void {
    const open = (this.#loginsByServer.get(server) ?? 0) + change
    if (open === 0) this.#loginsByServer.delete(server)
    else this.#loginsByServer.set(server, open)
    this.#logins += change
  }
}
