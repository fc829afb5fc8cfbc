import { configTexts } from './texts.ts'

/** An input for the reason of a config change, which Nacos itself does not record. */
export function ChangeMessageField({
  value,
  write,
}: {
  value: string
  write: (text: string) => void
}) {
  const texts = configTexts()
  return (
    <label class="reasoned">
      {texts.changeNote}
      <input
        class="why"
        maxLength={512}
        placeholder={texts.changeNoteHint}
        value={value}
        onInput={({ currentTarget }) => write(currentTarget.value)}
      />
    </label>
  )
}
