import type { Chore, Step } from './chore.ts'
import { CALLERS } from './judge.ts'
import type { ChoreSite } from './site.ts'

export function setConfig(site: ChoreSite, greeting: string): string {
  const command = site.manual.quote('configs', 'cairn config set app.yaml - --type yaml')
  return site.enter('c', `echo 'greeting: ${greeting}' | ${command}`)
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
      affects: CALLERS.config,
      cause: /not valid yaml/,
      make: async (site) => ({ output: setConfig(site, '[hello'), correct: () => publish(site) }),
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
        return { output: site.attempt('b', 'cairn config rollback app.yaml 9999'), correct }
      },
    },
  },
]
