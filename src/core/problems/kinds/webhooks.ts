/** The problems of a server whose notifications do not arrive. */
import { formatCommand } from '../../../kernel/command-line.ts'
import type { DashboardEntry, ProblemTable } from './problem-kind.ts'

export type WebhookProblemCode = 'webhook_failing' | 'webhook_disabled'

export const WEBHOOK_PROBLEMS: ProblemTable<Record<WebhookProblemCode, unknown>, DashboardEntry> = {
  webhook_failing: {
    label: 'A webhook is failing',
    severity: 'warning',
    meaning: 'The last delivery to a webhook failed, and notifications are waiting.',
    effect: 'Notifications wait until the webhook works again.',
    alert: 'CairnMessagesFail',
    describe: ({ subject, detail }) => ({
      message: `Webhook ${subject} is failing: ${detail}`,
      advice: 'Repair the receiver, and then run',
      command: formatCommand('webhook test', [subject]),
    }),
  },
  webhook_disabled: {
    label: 'A webhook is disabled',
    severity: 'warning',
    meaning: "The server cannot read a webhook's `secret_file` or `ca`.",
    effect: 'The server sends no notifications to the webhook.',
    alert: {
      for: '5m',
      summary: 'The webhook {subject} is disabled, because a file cannot be read.',
    },
    describe: ({ on, subject, detail }) => ({
      message: `Webhook ${subject} is disabled on ${on}: ${detail}`,
      advice: `Let the server's user read the file on ${on}, and then run`,
      command: 'systemctl reload cairn',
    }),
  },
}
