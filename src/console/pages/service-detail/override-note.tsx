import type { InstanceJson, OverrideJson } from '../../../api/services.ts'
import { shortTime } from '../../components/time.tsx'
import { serviceTexts } from './texts.tsx'

/**
 * Shows which operator overrode an instance's weight, enabled flag or metadata. The tooltip lists
 * each overridden value beside the value that was registered. A persistent instance usually has no
 * client whose values could be overridden, so it is called edited.
 */
export function OverrideNote({ instance }: { readonly instance: InstanceJson }) {
  const { override } = instance
  if (override === undefined || override === null) return null
  const { setBy, editedBy } = serviceTexts()
  return (
    <div>
      <small class="faint" title={describeOverride(override, instance).join('\n')}>
        {(instance.isEphemeral ? setBy : editedBy)(override.by)}
      </small>
    </div>
  )
}

type Override = Pick<OverrideJson, 'set' | 'ends'> & Partial<Pick<OverrideJson, 'client'>>
type FieldValue = string | number | boolean | null | undefined

/** Returns one line of text per overridden field, with the registered value if that is known. */
export function describeOverride(
  { set, client, ends }: Override,
  instance?: Pick<InstanceJson, 'isEphemeral'>,
): readonly string[] {
  const { weight, enabled, overrideDetail, editDetail, notSet, until, yes, no } = serviceTexts()
  const compare = instance?.isEphemeral === false ? editDetail : overrideDetail
  const format = (value: FieldValue): string =>
    typeof value === 'boolean' ? (value ? yes : no) : `${value ?? notSet}`
  const fields: readonly (readonly [
    what: string,
    now: FieldValue,
    reported: FieldValue,
    end: string | undefined,
  ])[] = [
    [weight, set.weight, client?.weight, ends['weight']],
    [enabled, set.enabled, client?.enabled, ends['enabled']],
    ...Object.entries(set.metadata ?? {}).map(([key, value]) => {
      return [key, value, client?.metadata?.[key], ends[`metadata.${key}`]] as const
    }),
  ]
  return fields
    .filter(([, now]) => now !== undefined)
    .map(([label, value, reported, end]) => {
      const line =
        client === undefined
          ? `${label}: ${format(value)}`
          : compare(label, format(value), format(reported))
      return end === undefined ? line : `${line} ${until(shortTime(end))}`
    })
}
