import type { Chore, Step } from './chore.ts'
import { PROVIDERS, type ChoreSite } from './site.ts'

function toSetCommand(site: ChoreSite, greeting: string): string {
  const command = site.manual.quote('configs', 'cairn config set app.yaml - --type yaml')
  return `echo 'greeting: ${greeting}' | ${command}`
}

export function setConfig(site: ChoreSite, greeting: string): string {
  return site.enter('c', toSetCommand(site, greeting))
}

/** Runs `change`, after which all callers must have the config with `greeting`. */
export function changeConfig(site: ChoreSite, greeting: string, change: Step): Promise<void> {
  site.greeting = greeting
  return site.judge.follow('config', greeting, change)
}

export function publish(
  site: ChoreSite,
  greeting: string = `hello-${site.drawNumber()}`,
): Promise<void> {
  return changeConfig(site, greeting, () => setConfig(site, greeting))
}

/** Returns a step that rolls the config back to its present version. */
function planRollback(site: ChoreSite): Step {
  const { greeting, manual } = site
  const history = site.enter('b', manual.quote('configs', 'cairn config history app.yaml'))
  const command = manual.quote(
    'configs',
    'cairn config rollback app.yaml',
    /^\d+/m.exec(history)?.[0],
  )
  return () => changeConfig(site, greeting, () => site.enter('b', command))
}

function publishAndWait(site: ChoreSite, greeting: string): string {
  const command = site.manual.quote('configs', 'cairn config set app.yaml - --wait')
  return `echo 'greeting: ${greeting}' | ${command}`
}

function confirmPublish(site: ChoreSite): Promise<void> {
  const greeting = `hello-${site.drawNumber()}`
  return changeConfig(site, greeting, () => {
    site.enter('c', publishAndWait(site, greeting))
    if (!site.do('app', 'cat /etc/app.yaml').includes(greeting))
      site.judge.report('--wait returns before the file has the config')
  })
}

export const CONFIG_CHORES: readonly Chore[] = [
  {
    name: 'config-publish',
    canUndo: true,
    async run(site) {
      const { greeting } = site
      await publish(site)
      return () => publish(site, greeting)
    },
    slip: {
      name: 'a syntax error',
      affects: [],
      cause: /not valid yaml/,
      make: async (site) => ({
        output: site.expectFailure('c', toSetCommand(site, '[hello')),
        correct: () => publish(site),
      }),
    },
  },
  {
    name: 'config-wait',
    run: confirmPublish,
    slip: {
      name: 'content that one host rejects',
      affects: [],
      cause: new RegExp(`Behind: ${PROVIDERS.web1} \\(cairn\\)$`, 'm'),
      async make(site) {
        const settings = ['DATA_ID=app.yaml', 'FILE=/root/app.yaml', "CHECK='grep hello $NEW_FILE'"]
        site.write('web1', 'etc/cairn/config-strict.env', settings.join('\n'))
        site.do('web1', 'systemctl start cairn-config@strict')
        await site.waitFor('web1', 'cat /root/app.yaml')
        let output = ''
        await changeConfig(site, 'goodbye', () => {
          output = site.expectFailure('c', `${publishAndWait(site, 'goodbye')} --timeout 20s`)
        })
        const correct = async (): Promise<void> => {
          await confirmPublish(site)
          site.do('web1', 'systemctl stop cairn-config@strict')
        }
        return { output, correct }
      },
    },
  },
  {
    name: 'config-rollback',
    canUndo: true,
    async run(site) {
      const rollBack = planRollback(site)
      await publish(site)
      const undo = planRollback(site)
      await rollBack()
      return undo
    },
    slip: {
      name: 'a version that does not exist',
      affects: [],
      cause: /version 9999/,
      async make(site) {
        const correct = planRollback(site)
        await publish(site)
        return { output: site.expectFailure('b', 'cairn config rollback app.yaml 9999'), correct }
      },
    },
  },
]
