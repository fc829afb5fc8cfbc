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
    upgradeStep: '| The field `outdatedMembers` of an `observation`',
    responseFields: [
      'GET /cairn/v1/records observation.outdatedMembers',
      'GET /cairn/v1/service/callers observation.outdatedMembers',
      'GET /cairn/v1/record/callers observation.outdatedMembers',
      'GET /cairn/v1/host/lookups observation.outdatedMembers',
    ],
    transcript: [
      { command: 'cairn service show web -o json', before: ',"outdatedMembers":[]', after: '' },
      { command: 'cairn callers lab.example -o json', before: ',"outdatedMembers":[]', after: '' },
    ],
  },
  {
    upgradeStep: '| The field `preparable` of POST `/cairn/v1/definitions/impact`',
    responseFields: ['POST /cairn/v1/definitions/impact preparable'],
    schemas: ['DefinitionsImpactResponse'],
  },
  {
    upgradeStep: 'If a program reads the metadata `host-drain` or `instance-drain`',
    responseFields: [
      'GET /cairn/v1/service instances[].metadata.host-drain',
      'GET /cairn/v1/service instances[].override.set.metadata.host-drain',
      'GET /cairn/v1/service instances[].override.client.metadata.host-drain',
      'GET /cairn/v1/service instances[].metadata.instance-drain',
      'GET /cairn/v1/service instances[].override.scope',
      'GET /cairn/v1/service instances[].override.by',
      'GET /cairn/v1/service instances[].override.at',
      'GET /cairn/v1/service instances[].override.ends',
      'GET /cairn/v1/service instances[].override.set',
      'GET /cairn/v1/service instances[].override.set.enabled',
      'GET /cairn/v1/service instances[].override.set.metadata',
      'GET /cairn/v1/service instances[].override.set.metadata.instance-drain',
      'GET /cairn/v1/service instances[].override.client',
      'GET /cairn/v1/service instances[].override.client.enabled',
      'GET /cairn/v1/service instances[].override.client.metadata',
      'GET /cairn/v1/service instances[].override.client.metadata.instance-drain',
    ],
    transcript: [
      {
        command: 'cairn service list -o json',
        before: '"overridden":3,"drained":3',
        after: '"overridden":1,"drained":3',
      },
      {
        command: 'cairn service list -o json',
        before: '"overridden":1,"drained":1',
        after: '"overridden":0,"drained":1',
      },
      {
        command: 'cairn why parked',
        before: 'host undrain',
        after: 'host undrain; see cairn host rules',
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
