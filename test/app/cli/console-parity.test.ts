import { globSync, readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { parseCommandLine } from '../../../src/app/cli/argv.ts'
import { COMMAND_SPECS } from '../../../src/app/cli/command-table.ts'

/** The command for each write request of the console. */
const COMMANDS: Readonly<Record<string, string>> = {
  'PUT service/policy': 'service add web',
  'DELETE service': 'service delete web',
  'PUT service/metadata': 'service set web ttl=5s metadata.team=shop',
  'PUT service/threshold': 'service set web protect_threshold=0.5',
  'PUT service/check': 'service set web check=tcp',
  'DELETE service/check': 'service set web check=',
  'PUT service/canary': 'canary promote web',
  'PUT service/primary': 'primary db :5432',
  'DELETE service/superseded': 'reinstate db :5432',
  'PUT instance': 'instance add web :80 --standby',
  'PUT service/weights': 'instance set web :80 --weight 2',
  'POST instance/override': 'instance set web :80 --enabled false --address',
  'POST hosts/drain': 'host drain vm1 --keep',
  'DELETE instance/override': 'instance set web :80 --reset',
  'DELETE instance': 'instance delete web :80',
  'POST instance/drain': 'instance drain web :80',
  'DELETE dns/cache': 'cache flush',
  'DELETE instance/drain': 'instance undrain web :80',
  'DELETE hosts/drain': 'host undrain vm1',
  'DELETE host/drain': 'instance undrain web :80 --owner host-drain',
  'POST cs/config': 'config set a FILE',
  'PUT config/details': 'config set a --description x --app y --labels z',
  'DELETE cs/config': 'config delete a',
  'DELETE cs/config/beta': 'config gray stop a --beta',
  'POST config/promote': 'config gray promote a --beta',
  'POST configs/export': 'config export FILE',
  'POST import/check': 'config import FILE',
  'POST configs/unpack': 'config import FILE',
  'POST core/namespace': 'namespace add dev',
  'PUT core/namespace': 'namespace set dev --name x --description y',
  'PUT namespace/alias': 'namespace set dev --alias d',
  'PUT namespace/strict': 'namespace set dev --strict false',
  'DELETE core/namespace': 'namespace delete dev',
  'POST users': 'user add ann',
  'PUT users/password': 'user set ann --password',
  'DELETE users': 'user delete ann',
  'POST users/keys': 'key add ann',
  'DELETE users/keys': 'key delete ID',
  'POST roles/users': 'role grant ann r',
  'DELETE roles/users': 'role revoke ann r',
  'POST roles/rights': 'role allow r *:*:* r',
  'DELETE roles/rights': 'role disallow r *:*:* r',
  'POST access/close': 'auth enable',
  'POST access/open': 'auth disable',
  'POST record': 'record add nas 10.0.0.5 --reverse',
  'PUT record': 'record set nas 10.0.0.5 --ttl 5m',
  'DELETE record': 'record delete nas A',
  'PUT records/address': 'record move 10.0.0.5 10.0.0.6',
  'DELETE records/address': 'record delete 10.0.0.5',
  'DELETE zone': 'zone delete lan --keep-records',
  'POST zone/key': 'zone key add lan dhcp --names *.lan --types A --transfer',
  'DELETE zone/key': 'zone key delete dhcp',
  'POST records/import': 'record import FILE --domain lan --dry-run',
  'POST webhooks/test': 'webhook test team',
}

const NO_SESSION = 'Commands use a key instead of a session.'

/** Why the other requests have no command. */
const REASONS: Readonly<Record<string, string>> = {
  'POST login': NO_SESSION,
  'POST login/sso': NO_SESSION,
  'PUT login': NO_SESSION,
  'DELETE login': NO_SESSION,
  'POST host/impact': 'It changes nothing. A command gets the risks with its change.',
  'POST instances/free': 'It changes nothing. A command asks it during --wait.',
  'POST namespace/impact': 'It changes nothing. A command gets the risks with its change.',
  'POST service/impact': 'It changes nothing. A command gets the risks with its change.',
  'POST config/check': 'It serves the editor. config set checks the syntax itself.',
  'POST config/merge': 'Merging needs an editor. Use config set, and then config gray stop.',
  'POST service/check/test':
    'It previews an unsaved form. service show has the results of a saved check.',
}

/** Matches a computed method too, so that such a call fails the test instead of escaping it. */
const WRITE_ROUTE = /(?<=['`])(?:POST|PUT|DELETE|\$\{[^}]+\}) \/[\w$][^'`]*/g

/** Finds the write routes that the console's source names, apart from its table of routes. */
function findActions(): ReadonlySet<string> {
  const routes = globSync(`${import.meta.dirname}/../../../src/console/**/*.{ts,tsx}`)
    .filter((path) => !path.endsWith('/api/routes.ts'))
    .flatMap((path) => readFileSync(path, 'utf8').match(WRITE_ROUTE) ?? [])
  return new Set(
    routes.map((route) => route.replace(/\/(?:nacos\/v3\/admin\/)?/, '').replace(/\$\{.*\}/, '*')),
  )
}

test('every action of the console has a command or a reason', () => {
  expect([...findActions()].toSorted()).toEqual(Object.keys({ ...COMMANDS, ...REASONS }).toSorted())
})

test("the console changes no service through Nacos' API, which has no guard", () => {
  expect([...findActions()].filter((action) => action.includes(' ns/'))).toEqual([])
})

test.each(Object.entries(COMMANDS))('%s is cairn %s', (_, line) => {
  const { command, args, options, errors } = parseCommandLine(line.split(' '), [])
  expect(errors).toEqual([])
  expect(COMMAND_SPECS.get(command)?.parse(args, options, {})).toBeTypeOf('function')
})
