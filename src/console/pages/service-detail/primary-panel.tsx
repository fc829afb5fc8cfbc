import { useState } from 'preact/hooks'
import type { PrimaryResponse, PrimaryServerJson } from '../../../api/primary.ts'
import { callRoute, isStaleWrite, ApiRequestError } from '../../api/client.ts'
import { mayWriteServices } from '../../api/me.ts'
import { usePolling } from '../../api/use-polling.ts'
import { useQuery } from '../../api/use-query.ts'
import { Button } from '../../components/button.tsx'
import { describeCheckError } from '../../components/check-error-texts.ts'
import { FormDialog } from '../../components/form-dialog.tsx'
import { Panel } from '../../components/panel.tsx'
import { QueryResult } from '../../components/query-result.tsx'
import { Time } from '../../components/time.tsx'
import { readOnlyReason } from '../../components/error-toast.ts'
import { toast } from '../../foundation/toast.tsx'
import { Property, RoleTag } from './instance-details.tsx'
import { affectsService, type ServiceTabProps } from './instance-params.ts'
import { primaryTexts } from './primary-texts.ts'
import { unchecked } from '../../../kernel/encode-params.ts'

/** Poll, because the evidence changes without an event. */
const POLL_MS = 3_000
const NEEDS_DECISION: ReadonlySet<string> = new Set([
  'contested',
  'superseded_running',
  'only_superseded',
])

/** A server that the user has chosen, with the state in which they chose it. */
interface Choice {
  readonly server: PrimaryServerJson
  readonly seen: PrimaryResponse
}

/** While several servers claim to be primary, shows their evidence and lets the user choose. */
export function PrimaryPanel(props: ServiceTabProps) {
  const { serviceId, service } = props
  const texts = primaryTexts()
  const isShown = (service.statuses ?? [service.status]).some(({ reasons }) =>
    reasons.some((reason) => NEEDS_DECISION.has(reason)),
  )
  const query = useQuery(
    isShown ? 'GET /service/primary' : undefined,
    { ...serviceId },
    affectsService(serviceId),
  )
  usePolling(query.refetch, POLL_MS)
  const [choice, setChoice] = useState<Choice>()
  return (
    <>
      {isShown && (
        <Panel title={texts.title}>
          <QueryResult query={query}>
            {(seen) => (
              <div class="inset">
                <p>
                  {seen.state === 'contested' ? texts.contested : texts.superseded}{' '}
                  {!seen.isCurrent && texts.isStale}
                </p>
                <ul class="rivals">
                  {seen.servers.filter(isRival).map((server) => (
                    <Rival
                      key={server.address}
                      server={server}
                      onChoose={() => setChoice({ server, seen })}
                    />
                  ))}
                </ul>
              </div>
            )}
          </QueryResult>
        </Panel>
      )}
      {choice && <NamePrimaryDialog {...props} {...choice} onClose={() => setChoice(undefined)} />}
    </>
  )
}

function isRival({ role, reports }: PrimaryServerJson): boolean {
  return role === 'contested' || role === 'primary' || reports === 'primary'
}

function Rival({ server, onChoose }: { server: PrimaryServerJson; onChoose: () => void }) {
  const texts = primaryTexts()
  const { address, role, order, reports, error, isRegistered, evidenceAt } = server
  const result = [reports && texts.reports[reports], error && describeCheckError(error)]
  return (
    <li>
      <p class="tag-list">
        <b class="mono">{address}</b>
        <RoleTag role={role ?? undefined} />
        {order !== null && <span class="tag">{order === 1 ? texts.first : texts.later}</span>}
        {server.isUnrelated === true && <span class="tag">{texts.unrelated}</span>}
      </p>
      <dl class="properties">
        <Property name={texts.lastCheck}>
          {isRegistered ? result.filter(Boolean).join('; ') || texts.noResult : texts.notRegistered}
        </Property>
        {(['timeline', 'position', 'systemId'] as const).map((field) => (
          <Property key={field} name={texts[field]}>
            {server[field] === null ? undefined : <code>{server[field]}</code>}
          </Property>
        ))}
        <Property name={texts.evidenceAt}>
          {evidenceAt === null ? undefined : <Time at={evidenceAt} seconds />}
        </Property>
      </dl>
      {role !== 'primary' && isRegistered && (
        <Button
          text={texts.choose}
          label={texts.chooseOf(address)}
          disabledReason={readOnlyReason(mayWriteServices.value)}
          onClick={onChoose}
        />
      )}
    </li>
  )
}

function NamePrimaryDialog(props: ServiceTabProps & Choice & { onClose: () => void }) {
  const { serviceId, refetch, server, seen, onClose } = props
  const texts = primaryTexts()
  const { address } = server
  const losers = seen.servers.filter((other) => other !== server && isRival(other))
  const save = async (): Promise<void> => {
    const [, ip = '', port] = /^\[?(.+?)\]?:(\d+)$/.exec(address) ?? []
    // Without `force`, the server itself rejects a second decision in one contest.
    const force = seen.state !== 'contested'
    const expected = force ? JSON.stringify({ recordedPrimary: seen.recordedPrimary }) : undefined
    try {
      await callRoute('PUT /service/primary', {
        ...serviceId,
        ip,
        port: unchecked(port),
        force,
        expected,
      })
    } catch (error) {
      const isDecided = error instanceof ApiRequestError && error.reason === 'needs_force'
      if (!isDecided && !isStaleWrite(error)) throw error
      const now = await callRoute('GET /service/primary', { ...serviceId })
      throw new Error(texts.alreadyNamed(now.recordedPrimary ?? '', now.namedBy), { cause: error })
    }
    refetch()
    toast(texts.named(address))
  }
  return (
    <FormDialog
      name="name-primary"
      title={texts.confirmTitle(address)}
      confirmText={texts.confirm}
      isDestructive
      {...{ save, onClose }}
    >
      <p>
        {texts.effect(address)} {server.error !== null && texts.notClaiming}
      </p>
      {losers.length > 0 && (
        <div class="effect">
          <p class="note warn">{texts.losers(losers.map((other) => other.address).join(', '))}</p>
        </div>
      )}
    </FormDialog>
  )
}
