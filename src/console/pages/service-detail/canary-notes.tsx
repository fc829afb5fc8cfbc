import { useState } from 'preact/hooks'
import type { RouteJson, ServiceResponse } from '../../../api/services.ts'
import { SPLIT_KEY } from '../../../core/registry/routing.ts'
import { callRoute } from '../../api/client.ts'
import { mayWriteServices } from '../../api/me.ts'
import { Button } from '../../components/button.tsx'
import { FormDialog } from '../../components/form-dialog.tsx'
import { useEdit } from '../../components/use-edit.ts'
import { toast } from '../../foundation/toast.tsx'
import { canaryTexts } from './canary-texts.ts'
import type { ServiceTabProps } from './instance-params.ts'
import { policyOwners } from './owners.tsx'
import { routingTexts } from './routing-texts.ts'
import { sendGuarded } from '../../components/guard.ts'
import { useFormPreview } from '../../components/preview.ts'
import { previewChange } from './preview-change.ts'

type Action = 'promote' | 'rollback' | 'finish'

interface Decision {
  readonly action: Action
  readonly selector: string
}

/** Shows each part of a service's split, with the actions that end the canary. */
export function CanaryNotes(props: ServiceTabProps) {
  const { route, canary } = props.service
  const texts = canaryTexts()
  const [decision, setDecision] = useState<Decision>()
  const parts = route?.isByRole === false ? route.split : []
  const isRunning = canary !== undefined
  return (
    <>
      {parts.map((part) => {
        const { selector, percent } = part
        if (selector === undefined || selector === '*') return null
        const actions: Action[] = []
        if (percent < 100) actions.push('promote')
        if (percent > 0) actions.push('rollback')
        if (!isRunning) actions.push('finish')
        // While a part stands in for another, nobody should be told to drain it.
        const isAsIntended = part.current === percent
        return (
          <p key={selector} class={isRunning || !isAsIntended ? 'note warn' : 'note'}>
            <span>
              <b>{describePart(selector, part)}</b> {describeDeviation(part)}{' '}
              {!isRunning && isAsIntended && texts.next}
            </span>
            {mayWriteServices.value && (
              <span class="end">
                {actions.map((action) => (
                  <Button
                    key={action}
                    variant="small"
                    text={texts[action]}
                    onClick={() => setDecision({ action, selector })}
                  />
                ))}
              </span>
            )}
          </p>
        )
      })}
      {decision && <CanaryDialog {...props} {...decision} onClose={() => setDecision(undefined)} />}
    </>
  )
}

function describePart(selector: string, { percent, current }: RouteJson['split'][number]): string {
  const texts = canaryTexts()
  if (percent === 0) return current > 0 ? texts.unwanted(selector) : texts.none(selector)
  if (current !== percent) return texts.intended(selector, percent)
  return percent === 100 ? texts.all(selector) : texts.running(selector, percent)
}

/** Says so if a part's share differs from its percentage, because some part has no instance. */
function describeDeviation({ percent, current }: RouteJson['split'][number]): string {
  if (current === percent) return ''
  return current === 0 ? canaryTexts().starved : canaryTexts().fallback(current)
}

function fieldsOf({ metadata }: ServiceResponse) {
  return { split: metadata[SPLIT_KEY] ?? '' }
}

function CanaryDialog(props: ServiceTabProps & Decision & { onClose: () => void }) {
  const { serviceId, service, refetch, action, selector, onClose } = props
  const texts = canaryTexts()
  const edit = useEdit(service, {
    read: () => callRoute('GET /service', { ...serviceId, limit: 1 }),
    fieldsOf,
    labels: { split: routingTexts().split },
  })
  const preview = useFormPreview(previewChange({ ...serviceId, decision: action, selector }))
  const send = async (from: ServiceResponse): Promise<void> => {
    const expected = JSON.stringify(fieldsOf(from))
    const params = { ...serviceId, decision: action, selector, expected }
    await sendGuarded(
      (guard) => callRoute('PUT /service/canary', { ...params, ...guard }),
      preview.report,
    )
    refetch()
    toast(texts.done[action])
  }
  const index = service.route?.split.findIndex((part) => part.selector === selector)
  const own = service.instances.filter(({ part, state }) => part === index && state === 'well')
  const owners = policyOwners(service, (key) => key === 'split')
  return (
    <FormDialog
      name="canary"
      title={texts.titles[action](selector)}
      confirmText={texts[action]}
      preview={preview}
      // The server computes the new split, so the action stands in for the edited value.
      save={() => edit.save({ split: action }, (_, from) => send(from))}
      onClose={onClose}
    >
      <p>{texts.effects[action]}</p>
      {action !== 'finish' && (
        <p class="quiet">{texts.healthy(own.length, service.well - own.length)}</p>
      )}
      {owners.length > 0 && <p class="note warn">{texts.owned(owners.join(', '))}</p>}
    </FormDialog>
  )
}
