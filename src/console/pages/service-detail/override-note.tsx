import type { InstanceJson } from '../../../api/services.ts'
import { shortTime } from '../../components/time.tsx'
import { serviceTexts } from './texts.tsx'

/**
 * Shows which operator overrode an instance's weight, enabled flag or metadata. The tooltip lists
 * each overridden value beside the value that the client registered.
 */
export function OverrideNote({ instance }: { readonly instance: InstanceJson }) {
  const { override } = instance
  if (override === undefined || override === null) return null
  const { setBy } = serviceTexts()
  return (
    <div>
      <small class="faint" title={linesOf(override).join('\n')}>
        {setBy(override.by)}
      </small>
    </div>
  )
}

type Override = NonNullable<InstanceJson['override']>
type FieldValue = string | number | boolean | null | undefined

/** Returns one line of text per overridden field. */
function linesOf({ set, client, ends }: Override): readonly string[] {
  const { weight, enabled, overrideDetail, notSet, until } = serviceTexts()
  const fields: readonly (readonly [
    what: string,
    now: FieldValue,
    reported: FieldValue,
    end: string | undefined,
  ])[] = [
    [weight, set.weight, client.weight, ends['weight']],
    [enabled, set.enabled, client.enabled, ends['enabled']],
    ...Object.entries(set.metadata ?? {}).map(([key, value]) => {
      return [key, value, client.metadata?.[key], ends[`metadata.${key}`]] as const
    }),
  ]
  return fields
    .filter(([, now]) => now !== undefined)
    .map(([label, value, reported, end]) => {
      const line = overrideDetail(label, `${value ?? notSet}`, `${reported ?? notSet}`)
      return end === undefined ? line : `${line} ${until(shortTime(end))}`
    })
}
