import { legacyHookDecode } from '@exodus/bytes/encoding-browser.js'
import { useState } from 'preact/hooks'
import type { RecordChangeJson, RecordImportResponse } from '../../../api/records.ts'
import { FormDialog, FormField, KEEP_OPEN } from '../../components/form-dialog.tsx'
import { inConsoleTerms } from '../../foundation/console-terms.ts'
import { displayName, importRecords, PREVIEW, report } from './actions.ts'
import { readableText } from './readable-text.ts'
import { recordTexts } from './texts.ts'
import { requirePreview, sendGuarded } from '../../components/guard.ts'
import { describeRisks } from '../../components/risks.ts'
import { WarningList } from '../../components/warning-list.tsx'

const PREVIEWED_MAX = 200

interface Props {
  readonly onClose: () => void
  readonly refetch: () => void
}

/** Submitting shows a preview, and submitting the same input again imports it. */
export function ImportRecordsDialog({ onClose, refetch }: Props) {
  const texts = recordTexts()
  const [input, setInput] = useState({ content: '', domain: '', origin: '', force: false })
  const [previewed, setPreviewed] = useState<{ input: object; result: RecordImportResponse }>()
  const preview = previewed?.input === input ? previewed.result : undefined
  const save = async (): Promise<unknown> => {
    const result = await requirePreview(
      () => importRecords({ ...input, ...PREVIEW }),
      texts.importTitle,
    )
    setPreviewed({ input, result })
    if (preview === undefined) return KEEP_OPEN
    if (fingerprintOf(result) !== fingerprintOf(preview)) throw new Error(texts.previewOutdated)
    const done = await sendGuarded(
      (guard) => importRecords({ ...input, ...guard, wait: true }),
      preview,
    )
    report(done, texts.imported(done.counts.added + done.counts.changed))
    return refetch()
  }
  const choose = async (file: File | undefined): Promise<void> => {
    if (file === undefined) return
    const content = legacyHookDecode(new Uint8Array(await file.arrayBuffer()))
    const origin = /^([\w-]+(?:\.[\w-]+)*)\.(?:zone|dns)$/.exec(file.name)?.[1] ?? ''
    setInput((current) => ({ ...current, content, origin }))
  }
  return (
    <FormDialog
      name="import-records"
      title={texts.importTitle}
      confirmText={preview === undefined ? texts.preview : texts.import}
      isReady={input.content !== '' && preview?.changed !== false}
      isDestructive={preview !== undefined && preview.counts.changed + preview.counts.removed > 0}
      save={save}
      onClose={onClose}
    >
      <FormField
        label={texts.chooseFile}
        type="file"
        onChange={({ currentTarget }) => void choose(currentTarget.files?.[0])}
      />
      <label class="asked">
        {texts.content}
        <textarea
          class="mono"
          rows={4}
          spellcheck={false}
          value={input.content}
          onInput={({ currentTarget }) => setInput({ ...input, content: currentTarget.value })}
        />
      </label>
      <FormField
        label={texts.domain}
        placeholder="corp.example"
        spellcheck={false}
        value={input.domain}
        onInput={({ currentTarget }) => setInput({ ...input, domain: currentTarget.value })}
      />
      <ForceField isOn={input.force} onChange={(force) => setInput({ ...input, force })} />
      <div role="status">
        {preview && <Preview {...preview} />}
        <WarningList warnings={describeRisks(preview)} />
      </div>
    </FormDialog>
  )
}

function ForceField({ isOn, onChange }: { isOn: boolean; onChange: (isOn: boolean) => void }) {
  return (
    <label class="checkbox-field">
      <input
        type="checkbox"
        checked={isOn}
        onChange={({ currentTarget }) => onChange(currentTarget.checked)}
      />
      {recordTexts().overwriteEdits}
    </label>
  )
}

/** Leaves out what changes with each lookup, such as the last client of a name. */
function fingerprintOf({ changes, counts, notes, risks }: RecordImportResponse): string {
  return JSON.stringify([changes, counts, notes, risks?.map(({ kind, name }) => [kind, name])])
}

/** Deletions matter most, and then replaced values, so these must not be cut off. */
function rankOf({ from, to }: RecordChangeJson): number {
  if (to === '') return 0
  return from === '' ? 2 : 1
}

function Preview(preview: RecordImportResponse) {
  const { changed, changes, counts, skippedLines, keptEdits, notes } = preview
  const texts = recordTexts()
  const summary = texts.counts(counts.added, counts.changed, counts.removed)
  const zones = changes.filter(({ type, from }) => type === 'zone' && from === '')
  const warnings = [
    ...zones.map(({ name }) => texts.newZone(displayName(name))),
    ...notes.map(inConsoleTerms),
  ]
  const rows = changes.toSorted((a, b) => rankOf(a) - rankOf(b))
  return (
    <div class="record-preview">
      <p>
        {changed ? summary : texts.nothingNew} {keptEdits > 0 && `${texts.keptEdits(keptEdits)} `}
        {skippedLines > 0 && texts.skipped(skippedLines)}
      </p>
      {warnings.length > 0 && <p class="note warn">{warnings.join('\n')}</p>}
      {changed && (
        <ul class="mono" tabIndex={0} aria-label={texts.changes}>
          {rows.slice(0, PREVIEWED_MAX).map(({ name, type, from, to }) => (
            <li key={`${name} ${type}`}>
              {`${displayName(name)} ${type === 'zone' ? texts.zone : type} `}
              {readableText(to) || texts.toDelete}
              {from !== '' && (
                <span class="quiet">{`, ${texts.before} ${readableText(from)}`}</span>
              )}
            </li>
          ))}
          {rows.length > PREVIEWED_MAX && <li>…</li>}
        </ul>
      )}
    </div>
  )
}
