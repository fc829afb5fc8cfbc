import type { ServiceRow } from '../../api/answers.ts'
import { mayWriteServices } from '../../api/me.ts'
import { whyNotWrite } from '../../frame/attempt.ts'
import { Button } from '../../parts/button.tsx'
import type { Change } from '../service/change.ts'
import { changeAll } from './many.ts'
import { manyTexts } from './texts.ts'

const CHANGES: readonly Change[] = ['drain', 'undrain', 'off', 'on']

interface Props {
  readonly rows: readonly ServiceRow[]
  readonly clear: () => void
}

/** What can be done to the services that are chosen. */
export function ChosenBar({ rows, clear }: Props) {
  const texts = manyTexts()
  const why = whyNotWrite(mayWriteServices.value)
  return (
    <div class="filters" role="region" aria-label={texts.chosen(rows.length)}>
      <b>{texts.chosen(rows.length)}</b>
      {CHANGES.map((what) => (
        <Button
          key={what}
          text={texts.does[what]}
          why={why}
          onClick={() => changeAll(rows, what)}
        />
      ))}
      <Button look="plain" text={texts.chooseNone} onClick={clear} />
    </div>
  )
}
