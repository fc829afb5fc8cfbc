import type { CheckerKind } from './checker-type.ts'
import type { MysqlChecker } from './checker.ts'

export const MYSQL_CHECKER: CheckerKind<MysqlChecker> = {
  template: { user: null, pwd: null, cmd: null },
  parse: (input) => ({
    type: 'MYSQL',
    user: input.text('user'),
    password: input.text('pwd'),
    command: input.text('cmd'),
  }),
  toJson: ({ type, user, command }) => ({ type, user, pwd: '', cmd: command }),
  load: ({ user, password, command }) => ({
    type: 'MYSQL',
    user: String(user),
    password: String(password),
    command: String(command),
  }),
  keep(input, { user, password }) {
    return input.password === '' && input.user === user ? { password } : {}
  },
  // Longer than for other types, to allow for handshake, login and query.
  timeoutMs: 1_500,
  port: 'instance',
}
