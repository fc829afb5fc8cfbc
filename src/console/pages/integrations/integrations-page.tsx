import type { BridgeJson } from '../../../api/bridges.ts'
import type { WebhookJson } from '../../../api/webhooks.ts'
import { callRoute } from '../../api/client.ts'
import { me } from '../../api/me.ts'
import { Button } from '../../components/button.tsx'
import { cliCommand } from '../../components/cli-command.ts'
import { fillText } from '../../components/fill-text.ts'
import { PageHeader } from '../../components/page-header.tsx'
import { Panel } from '../../components/panel.tsx'
import { QueryResult } from '../../components/query-result.tsx'
import { StatusBadge } from '../../components/state.tsx'
import { DataTable } from '../../components/table.tsx'
import { shortTime } from '../../components/time.tsx'
import { number } from '../../i18n.ts'
import { toastOnError } from '../../components/error-toast.ts'
import { shellTexts } from '../../foundation/texts.ts'
import { toast, toastFailure } from '../../foundation/toast.tsx'
import { UnreachableMembers } from '../overview/unreachable-members.tsx'
import { bridgeStateOf, describeBridgeErrors } from './bridge-state.ts'
import { useBridges, useWebhooks } from './status.ts'
import { integrationsTexts } from './texts.ts'
import { webhookStateOf } from './webhook-state.ts'

/** The number of errors listed per bridge. */
const ERRORS_MAX = 5
const BRIDGE_ICONS = {
  connected: 'well',
  incomplete: 'warn',
  disconnected: 'bad',
  unknown: 'off',
} as const
const WEBHOOK_ICONS = {
  failing: 'bad',
  delivering: 'well',
  testPassed: 'well',
  idle: 'off',
} as const

/** Shows the status of bridges and webhooks. */
export function IntegrationsPage() {
  const texts = integrationsTexts()
  return (
    <>
      <PageHeader title={shellTexts().integrations} note={texts.intro} />
      {me.value?.isAdmin === true ? (
        <div class="stack">
          <BridgesPanel />
          <WebhooksPanel />
        </div>
      ) : (
        <p class="note panel">{texts.onlyAdmins}</p>
      )}
    </>
  )
}

function BridgesPanel() {
  const texts = integrationsTexts()
  const query = useBridges()
  return (
    <Panel title={texts.bridges}>
      <QueryResult query={query}>
        {(bridges) =>
          bridges.length === 0 ? (
            <p class="inset quiet">
              {fillText(texts.noBridges, { section: <code>[bridge.NAME]</code> })}
            </p>
          ) : (
            <DataTable
              caption={texts.bridges}
              heads={[
                texts.name,
                texts.status,
                [texts.imported, 'narrow'],
                [texts.exported, 'num narrow'],
              ]}
            >
              {bridges.map((bridge) => (
                <BridgeRow key={bridge.name} bridge={bridge} />
              ))}
            </DataTable>
          )
        }
      </QueryResult>
    </Panel>
  )
}

function BridgeRow({ bridge }: { bridge: BridgeJson }) {
  const texts = integrationsTexts()
  const { name, holder, cutSince, services, instances, configs, given } = bridge
  const state = bridgeStateOf(bridge)
  const errors = describeBridgeErrors(bridge)
  return (
    <tr>
      <td class="tall">
        <span class="name">{name}</span>
        {holder !== null && <span class="under faint long">{texts.runsOn(holder)}</span>}
      </td>
      <td class="tall long">
        <StatusBadge icon={BRIDGE_ICONS[state]} text={texts.bridgeStates[state]} />
        {cutSince !== null && (
          <span class="under quiet">{texts.since(shortTime(cutSince, true))}</span>
        )}
        {errors.slice(0, ERRORS_MAX).map((error) => (
          <span key={error} class="under quiet">
            {error}
          </span>
        ))}
        {errors.length > ERRORS_MAX &&
          fillText(texts.moreErrors(errors.length - ERRORS_MAX), {
            command: <code>{cliCommand('cairn bridge status')}</code>,
          })}
      </td>
      <td class="narrow">{texts.importedCounts(services, instances, configs)}</td>
      <td class="num narrow">{number(given)}</td>
    </tr>
  )
}

function WebhooksPanel() {
  const texts = integrationsTexts()
  const query = useWebhooks()
  const counts = [texts.sent, texts.failed, texts.waiting, texts.lost]
  return (
    <Panel title={texts.webhooks}>
      <QueryResult query={query}>
        {({ webhooks, silentMembers }) =>
          webhooks.length === 0 ? (
            <p class="inset quiet">
              {fillText(texts.noWebhooks, { section: <code>[notify.NAME]</code> })}
            </p>
          ) : (
            <>
              <DataTable
                caption={texts.webhooks}
                heads={[
                  texts.name,
                  texts.status,
                  ...counts.map((text) => [text, 'num narrow'] as const),
                  [texts.actions, 'hidden'],
                ]}
              >
                {webhooks.map((webhook) => (
                  <WebhookRow key={webhook.name} webhook={webhook} refetch={query.refetch} />
                ))}
              </DataTable>
              <UnreachableMembers members={silentMembers} />
            </>
          )
        }
      </QueryResult>
    </Panel>
  )
}

function WebhookRow({ webhook, refetch }: { webhook: WebhookJson; refetch: () => void }) {
  const texts = integrationsTexts()
  const { name, server, fault, lastSent, lastTest, sent, failed, waiting, lost } = webhook
  const state = webhookStateOf(webhook)
  return (
    <tr>
      <td class="tall">
        <span class="name">{name}</span>
        <span class="under faint long">{server}</span>
      </td>
      <td class="tall long">
        <StatusBadge icon={WEBHOOK_ICONS[state]} text={texts.webhookStates[state]} />
        {fault !== null && (
          <span class="under quiet">
            {shortTime(fault.at, true)}: {fault.reason}
          </span>
        )}
        {lastSent !== null && (
          <span class="under quiet">{texts.lastSent(shortTime(lastSent, true))}</span>
        )}
        {lastTest !== undefined && (
          <span class="under quiet">
            {texts.lastTest(shortTime(lastTest.at, true), lastTest.fault)}
          </span>
        )}
      </td>
      {[sent, failed, waiting, lost].map((count) => (
        <td class="num narrow">{number(count)}</td>
      ))}
      <td class="num">
        <Button
          variant="small"
          text={texts.test}
          label={texts.testLabel(name)}
          onClick={() => toastOnError(testWebhook(name).then(refetch))}
        />
      </td>
    </tr>
  )
}

async function testWebhook(name: string): Promise<void> {
  const texts = integrationsTexts()
  const { fault } = await callRoute('POST /webhooks/test', { name })
  if (fault === null) toast(texts.testPassed(name))
  else toastFailure(texts.testFailed(name, fault))
}
