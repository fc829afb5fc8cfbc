// Each way to take an instance out of traffic in 0.12.0, with the commands that scripts use there.
import assert from 'node:assert/strict'
import type { Member } from './members.ts'
import type { Provider } from './provider.ts'

export interface Decision {
  readonly name: string
  readonly make: (member: Member, provider: Provider) => Promise<unknown>
  readonly end: (member: Member, provider: Provider) => Promise<unknown>
  /**
   * From when a restart of the application must leave the decision in effect. Absent if a restart
   * may end it.
   */
  readonly outlastsRestart?: 'always' | 'after_upgrade'
  /** True if the decision must also work while the members have different releases. */
  readonly worksWhileMixed?: true
  readonly isOnlyDns?: true
  readonly isOnlyEphemeral?: true
}

const UNIT = 'cairn-register@app'

/** Returns a function that runs a command, in which INSTANCE and HOST stand for the provider. */
function command(line: string): Decision['make'] {
  return (member, { words, ip }) =>
    member.operate(line.replace('INSTANCE', words).replace('HOST', ip))
}

function restart(_member: Member, provider: Provider): Promise<void> {
  return provider.restart()
}

export const DECISIONS: readonly Decision[] = [
  {
    name: 'an instance drain',
    make: command('instance drain INSTANCE'),
    end: command('instance undrain INSTANCE'),
    outlastsRestart: 'after_upgrade',
    worksWhileMixed: true,
  },
  {
    name: 'a drain with a label',
    make: command('instance drain INSTANCE --owner deploy'),
    end: command('instance undrain INSTANCE --owner deploy'),
    outlastsRestart: 'after_upgrade',
  },
  {
    name: 'a drain from DNS',
    make: command('instance drain INSTANCE --nacos=false'),
    end: command('instance undrain INSTANCE'),
    outlastsRestart: 'after_upgrade',
    isOnlyDns: true,
  },
  {
    name: "a unit's drain",
    async make(member, { params }) {
      const all = { ...params, owner: UNIT, nacos: 'true', ownUnit: 'true', ifReplaced: 'true' }
      const text = await member.request('POST', '/cairn/v1/instance/drain', all)
      assert.doesNotMatch(text, /"replacement"/)
    },
    async end(member, { params }) {
      const all = { ...params, owner: UNIT }
      assert.match(await member.request('DELETE', '/cairn/v1/instance/drain', all), /"undrained"/)
    },
    outlastsRestart: 'after_upgrade',
    worksWhileMixed: true,
  },
  {
    name: 'a host drain',
    make: command('host drain HOST'),
    end: command('host undrain HOST'),
    outlastsRestart: 'always',
    worksWhileMixed: true,
  },
  {
    name: 'a host drain with --keep=false',
    make: command('host drain HOST --keep=false'),
    end: restart,
  },
  {
    name: 'an override of enabled',
    make: command('instance set INSTANCE --enabled false'),
    end: command('instance set INSTANCE --enabled true'),
  },
  {
    name: 'an override of an address',
    make: command('instance set INSTANCE --enabled false --address'),
    end: command('instance set INSTANCE --reset'),
    outlastsRestart: 'always',
    isOnlyEphemeral: true,
  },
  {
    name: 'an override of the weight',
    make: command('instance set INSTANCE --weight 0'),
    end: command('instance set INSTANCE --reset'),
  },
  {
    name: 'an override of metadata, which a split gives 0%',
    make: command('instance set INSTANCE --metadata track=parked'),
    end: command('instance set INSTANCE --reset'),
  },
  {
    name: 'a stop hook',
    make: (member, { params }) =>
      member.request('PUT', '/nacos/v1/ns/instance', { ...params, enabled: 'false' }),
    end: restart,
    worksWhileMixed: true,
  },
]

/** Gives a service's canary a share, and the instances with `track=parked` none. */
export function startCanary(member: Member, { service }: Provider): Promise<void> {
  return member.operate(`service set ${service} split=track=canary:20;track=parked:0`)
}

/** For the provider that has registered with `track=canary`. */
export const ROLLBACK: Decision = {
  name: 'a rollback',
  make: (member, { service }) => member.operate(`canary rollback ${service} track=canary`),
  end: startCanary,
  outlastsRestart: 'always',
}
