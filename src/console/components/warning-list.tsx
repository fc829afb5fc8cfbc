/** Shows the warnings of a dialog, if it has any. */
export function WarningList({ warnings = [] }: { warnings?: readonly string[] | undefined }) {
  if (warnings.length === 0) return null
  return (
    <ul class="note warn warnings">
      {warnings.map((text, i) => (
        <li key={i}>{text}</li>
      ))}
    </ul>
  )
}
