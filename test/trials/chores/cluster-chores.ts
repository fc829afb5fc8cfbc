import { runBlock } from '../cluster/page-blocks.ts'
import { HOSTS } from '../cluster/set-up.ts'
import type { Chore, Step } from './chore.ts'
import { changeConfig, publish } from './config-chores.ts'
import { restartMembers } from './members.ts'
import type { ChoreSite } from './site.ts'
import { configureTls } from './tls-chores.ts'

const BACKUP = 'operations/backup'

/** Shuts down the host `a`, and boots a new host with the same name and address. */
async function exchangeHost(site: ChoreSite): Promise<void> {
  site.do('a', 'systemctl stop cairn cairn-etcd')
  site.saveJournal('a')
  await site.machines.destroy('a')
  await site.machines.add('a', HOSTS.a, 'systemd', site.memberImage)
  site.do('a', 'cairn health --wait 120')
  configureTls(site, 'a')
}

function rejoin(site: ChoreSite): void {
  const block = site.manual.readBlock('operations/cluster-recovery', 'cairn cluster remove a')
  runBlock({ do: (host, script) => site.enter(host, script) }, block)
}

/** Makes a backup, and returns the step that restores the backup. */
function backUp(site: ChoreSite, file: string): Step {
  const { greeting, manual } = site
  site.enter('b', manual.quote(BACKUP, 'cairn backup', file))
  const restore = manual.quote(BACKUP, 'cairn restore', `${file} --yes`)
  return () => changeConfig(site, greeting, () => site.enter('b', restore))
}

export const CLUSTER_CHORES: readonly Chore[] = [
  {
    name: 'member-restart',
    run: async (site) => restartMembers(site),
    slip: {
      name: 'a typo in the settings',
      affects: [],
      cause: /negativ_ttl|ttl\.toml/,
      async make(site) {
        const file = 'etc/cairn/conf.d/ttl.toml'
        site.write('b', file, '[dns]\nnegativ_ttl = "5s"\n')
        return {
          output: site.attempt('b', 'systemctl reload cairn'),
          correct() {
            site.write('b', file, '[dns]\nnegative_ttl = "5s"\n')
            restartMembers(site)
          },
        }
      },
    },
  },
  {
    name: 'member-replace',
    async run(site) {
      await exchangeHost(site)
      rejoin(site)
    },
    slip: {
      name: 'the old member is not removed',
      affects: [],
      cause: /cluster remove a/,
      async make(site) {
        await exchangeHost(site)
        return { output: site.attempt('b', 'cairn cluster token a'), correct: () => rejoin(site) }
      },
    },
  },
  {
    name: 'restore',
    canUndo: true,
    async run(site) {
      const restore = backUp(site, 'cairn.backup')
      await publish(site)
      const undo = backUp(site, 'later.backup')
      await restore()
      return undo
    },
    slip: {
      name: 'a backup that was copied in part',
      affects: [],
      cause: /incomplete|truncated|damaged|corrupt/,
      async make(site) {
        const correct = backUp(site, 'cairn.backup')
        await publish(site)
        site.do('b', 'head -c -200 cairn.backup >copy.backup')
        return { output: site.expectFailure('b', 'cairn restore copy.backup --yes'), correct }
      },
    },
  },
]
