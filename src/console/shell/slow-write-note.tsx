import { slowWriteCount } from '../api/writes.ts'
import { shellTexts } from '../foundation/texts.ts'

/** Says that a change has been sent and has no result yet. The page remains usable meanwhile. */
export function SlowWriteNote() {
  return (
    <div role="status">
      {slowWriteCount.value > 0 && <p class="note warn slow-write">{shellTexts().noResultYet}</p>}
    </div>
  )
}
