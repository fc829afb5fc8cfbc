import { currentRoute, updateRouteQuery } from '../shell/router.ts'
import { shellTexts } from '../shell/texts.ts'
import { Button } from './button.tsx'

/** Returns the time selected in the URL as an ISO string, or '' for the present. */
export function selectedTime(): string {
  const at = Date.parse(currentRoute.value.query.get('at') ?? '')
  return Number.isNaN(at) ? '' : new Date(at).toISOString()
}

/** A time picker that stores its value in the URL, so that links can be shared. */
export function TimePicker({ label }: { readonly label: string }) {
  const at = selectedTime()
  return (
    <>
      <label class="moment">
        {label}
        <input
          type="datetime-local"
          class="button small"
          value={at === '' ? '' : toInputValue(new Date(at))}
          max={toInputValue(new Date())}
          onChange={({ currentTarget: { value } }) => {
            updateRouteQuery({ at: value === '' ? '' : new Date(value).toISOString() })
          }}
        />
      </label>
      {at !== '' && (
        <Button
          variant="small"
          text={shellTexts().backToNow}
          onClick={() => updateRouteQuery({ at: '' })}
        />
      )}
    </>
  )
}

/** Formats a time for a `datetime-local` input, such as `2026-12-24T14:03`. */
function toInputValue(time: Date): string {
  const local = new Date(time.getTime() - time.getTimezoneOffset() * 60_000)
  return local.toISOString().slice(0, 16)
}
