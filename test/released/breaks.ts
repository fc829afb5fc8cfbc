/**
 * The deliberate breaks of the last release's interfaces. Each test of an interface requires that
 * exactly the listed parts of its fixture fail, so an entry that breaks nothing fails too.
 */
import type { OutputChange } from './compare-listings.ts'

/** The parts of the fixtures that no longer hold. A failing test prints them in this form. */
interface BrokenParts {
  /** Lines of `commands.txt` that are refused. */
  readonly commands: readonly string[]
  /** Changes to the output and the exit codes in `listings.txt`. */
  readonly transcript: readonly OutputChange[]
  /** Lines of `routes.txt`. The tests skip the requests to these routes. */
  readonly routes: readonly string[]
  /** Lines of `requests.txt`, and requests of `responses.txt`, that no longer return 200. */
  readonly requests: readonly string[]
  /** Fields of `responses.txt` after their route, as in `GET /cairn/v1/hosts hosts[].ip`. */
  readonly responseFields: readonly string[]
  /** Lines of `schemas.txt`. */
  readonly schemas: readonly string[]
  /** Lines of `metrics.txt`. */
  readonly metrics: readonly string[]
  /** The first step of a scenario in `inputs.jsonl` that differs, as in `random 7, step 2`. */
  readonly inputs: readonly string[]
  /** Lines of `client.txt`. */
  readonly clientExports: readonly string[]
  /** Lines of `names.txt`. */
  readonly dnsNames: readonly string[]
  /** Lines of `grpc.txt`. */
  readonly grpcRequests: readonly string[]
}

interface Break extends Partial<BrokenParts> {
  /** What a user has to do, quoted from the changelog's section of the next release. */
  readonly upgradeStep: string
}

export const BREAKS: readonly Break[] = [
  {
    upgradeStep:
      'If a script uses an old command such as `cairn drain` or `cairn policy`, change it as the table "Removed" says.',
    commands: [
      'access close',
      'checks db',
      'deploy admin@10.0.0.1 --back',
      'deregister orders 10.0.0.7:8080',
      'drain orders 10.0.0.7:8080',
      'namespace alias prod live',
      'notify status',
      'override orders 10.0.0.7:8080 --weight 2',
      'policy web ttl=5s',
      'role forbid deploy prod:*:config/* rw',
      'role give ops deploy',
      'role take ops deploy',
      'undrain orders 10.0.0.7:8080',
      'user key ops',
      'user password ops',
    ],
  },
  {
    upgradeStep: '| POST `/cairn/v1/host/drain` | POST `/cairn/v1/hosts/drain` for a host',
    routes: ['POST /cairn/v1/host/drain'],
  },
  {
    upgradeStep: 'A missing value is `null` instead of `""`',
    transcript: [
      {
        command: 'cairn record show nas.corp.example -o json',
        before:
          '"owner":"","note":"storage","source":"stored","zone":"corp.example.","served":true,"lastAskedAt":""',
        after:
          '"owner":null,"note":"storage","source":"stored","zone":"corp.example.","served":true,"lastAskedAt":null',
      },
    ],
  },
  {
    upgradeStep: 'If a script splits piped tables or matches their words, read `-o json` instead.',
    transcript: [
      // A service is created together with its policy.
      { command: 'cairn history web', before: 'TIME  check set to NONE  127.0.0.1\n', after: '' },
      {
        command: 'cairn host undrain 127.0.1.7 -o json',
        before: ':80"]',
        after: ':80","instances that register on 127.0.1.7 get traffic again"]',
      },
      {
        command: 'cairn host drain 127.0.1.1 --keep --yes -o json',
        before: ':80"]',
        after: ':80","instances that register on 127.0.1.1 are drained until cairn host undrain"]',
      },
      {
        command: 'cairn record show git.outage.example',
        before: 'forge.nacos.',
        after: 'forge.nacos.  target has no healthy instance',
      },
      {
        command: 'cairn record show wiki.outage.example',
        before: 'absent.nacos.',
        after: 'absent.nacos.  target missing',
      },
      {
        command: 'cairn record list --zone outage.example',
        before: 'forge.nacos.',
        after: 'forge.nacos.  target has no healthy instance',
      },
      {
        command: 'cairn record list --zone outage.example',
        before: 'absent.nacos.',
        after: 'absent.nacos.  target missing',
      },
    ],
  },
  {
    upgradeStep: 'pass `--nacos=false` to `instance drain`',
    transcript: [
      {
        command: 'cairn service list -o json',
        before: '"overridden":3,"drained":3,"offDrained":2',
        after: '"overridden":4,"drained":3,"offDrained":3',
      },
    ],
  },
  {
    upgradeStep: 'Its response no longer has `keptUntil`',
    responseFields: ['POST /cairn/v1/hosts/drain keptUntil'],
  },
  {
    upgradeStep: '| `cairn server --print-config` | `cairn settings` |',
    commands: ['--print-config'],
  },
  {
    upgradeStep: '| The field `currentName` of GET `/cairn/v1/settings` | `name` |',
    responseFields: ['GET /cairn/v1/settings settings[].currentName'],
  },
  {
    upgradeStep: '`cairn_tls_certificate_expiry_timestamp_seconds{setting="cluster.cert"}`',
    metrics: ['cairn_peer_certificate_expiry_timestamp_seconds'],
  },
  {
    upgradeStep: 'They were always 0, so remove them from your queries.',
    metrics: [
      'cairn_dns_forward_queued',
      'cairn_dns_journal_bytes',
      'cairn_dns_journal_entries',
      'cairn_dns_stranger_cut_total',
    ],
  },
  {
    upgradeStep: 'If a script forms or changes a cluster with member files, make it [use tokens]',
    commands: [
      'cluster init a=10.0.0.1 b=10.0.0.2 c=10.0.0.3',
      'cluster add d=10.0.0.4',
      'cluster renew',
      'cluster join FILE',
    ],
  },
  {
    upgradeStep: 'and the field `minVersion` of a zone key | The [steps before a rollback]',
    responseFields: ['GET /cairn/v1/zone/keys keys[].minVersion'],
  },
  {
    upgradeStep: '| PUT `/cairn/v1/definitions`, which runs the whole release |',
    routes: ['POST /cairn/v1/service/definition/check/test'],
    requests: [
      'POST /cairn/v1/definitions/impact?trials=true&wait=true&definitions=%5B%7B%22serviceName%22:%22released%22,%22definition%22:%22%7B%7D%22%7D%5D',
      'PUT /cairn/v1/service/definition?serviceName=released&owner=git&prune=true&step=prepare&definition={"instances":["127.0.1.62:80"],"check":{"type":"none"}}',
    ],
    responseFields: [
      'POST /cairn/v1/definitions/impact undecidedInstances',
      // The refused request above stages no instance.
      'GET /cairn/v1/service instances[].isStaged',
    ],
    schemas: ['RolloutJson', 'TrialResponse'],
  },
  {
    upgradeStep:
      'If a script makes a change that breaks a working name on purpose, add `--accept NAME`',
    transcript: [
      // An alias leads to this name.
      {
        command: 'cairn record delete nas.corp.example',
        before: 'deleted nas.corp.example. A 192.0.2.6 (TTL 60, reverse, short name) # storage',
        after: '[exit 3]',
      },
    ],
    // Each leaves a name or a share of a split without an instance.
    inputs: [
      'random 18, step 2',
      'random 59, step 3',
      'random 76, step 2',
      'random 92, step 3',
      'random 93, step 3',
      'random 106, step 3',
      'random 114, step 3',
    ],
  },
  {
    upgradeStep: 'and must overwrite what was changed in Cairn, add `--force`.',
    // The archive has a config that was deleted before.
    transcript: [
      {
        command: 'cairn import nacos --zip configs.zip',
        before: '1  0  1  0',
        after: '0  0  1  0',
      },
      { command: 'cairn import nacos --zip configs.zip', before: 'KIND', after: '[exit 1]\nKIND' },
    ],
  },
  {
    upgradeStep: 'If others may read the files of `cairn backup`, encrypt them',
    transcript: [
      {
        command: 'cairn backup cairn.backup',
        before: ', N bytes\nnot included: settings and zone files (see --with-settings),',
        after: ' and the shared settings and zone files, N bytes\nnot included:',
      },
    ],
  },
  {
    upgradeStep: 'If a script deletes a zone that has records, add `--delete-records`',
    transcript: [
      {
        command: 'cairn zone delete corp.example --yes',
        before: [
          'deleted the zone corp.example.',
          'deleted corp.example. NS ns.example.net. (TTL 60)',
          'deleted corp.example. MX 10 nas.corp.example. (TTL 60)',
          'deleted www.corp.example. CNAME nas.corp.example. (TTL 300, short name)',
          'deleted printer.corp.example. A 192.0.2.7 (TTL 60, reverse, short name, owner git)',
          'Record sets: 0 added, 0 changed, 4 deleted',
        ].join('\n'),
        after: '[exit 3]',
      },
      { command: 'cairn zone delete outage.example --yes', before: '', after: '[exit 3]\n' },
      {
        command: 'cairn zone delete lab.example --yes',
        before: [
          'deleted the zone lab.example.',
          'deleted lab.example. ALIAS shopfront.nacos. (TTL 60)',
          'deleted www.lab.example. CNAME missing.nacos. (TTL 60)',
        ].join('\n'),
        after: '[exit 3]',
      },
    ],
  },
  {
    upgradeStep: 'If you run `cairn apply --owner` without `--prune`',
    inputs: ['random 43, step 3', 'random 56, step 2', 'random 90, step 3'],
  },
  {
    upgradeStep: 'If a pipeline runs `cairn apply` before it starts the new instances',
    inputs: ['docs/dns/routing.md, step 10'],
  },
  {
    upgradeStep: 'If a script adds an address that accepts no TCP connections',
    // The command now returns after the first check, so the name already answers.
    inputs: ['README.md, step 1', 'docs/dns/records.md, step 1'],
  },
  {
    upgradeStep: 'If a service file names a namespace that does not exist',
    inputs: ['docs/reference/service-files.md, step 1'],
  },
  {
    upgradeStep: 'If a script reads the exit code of `--dry-run`, expect 3',
    transcript: [
      {
        command: 'cairn service delete shopfront --dry-run',
        before: 'would delete the instance 127.0.1.60:80\nwould delete the service shopfront',
        after: '[exit 3]',
      },
    ],
  },
]

/** Lists the parts of one kind of fixture that the breaks name. */
export function listBroken<Kind extends keyof BrokenParts>(
  kind: Kind,
): readonly BrokenParts[Kind][number][] {
  return BREAKS.flatMap<BrokenParts[Kind][number]>((entry) => entry[kind] ?? [])
}

/** Returns the route of a request such as `GET /cairn/v1/host?ip=10.0.0.7`. */
export function routeOf(request: string): string {
  return request.split(/[ ?]/, 2).join(' ')
}
