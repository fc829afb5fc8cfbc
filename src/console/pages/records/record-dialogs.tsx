import { useId, useState } from 'preact/hooks'
import type { RecordSetJson } from '../../../api/records.ts'
import { useQuery } from '../../api/use-query.ts'
import type { Params } from '../../api/routes.ts'
import { FormDialog, FormField, type FormValues } from '../../components/form-dialog.tsx'
import { useEdit } from '../../components/use-edit.ts'
import { namespaceId } from '../../foundation/router.ts'
import { addRecord, fetchSet, labelOf, saveRecord } from './actions.ts'
import { readableText } from './readable-text.ts'
import { recordTexts } from './texts.ts'
import { unchecked } from '../../../kernel/encode-params.ts'

const TYPES = ['', 'A', 'AAAA', 'CNAME', 'ALIAS', 'MX', 'TXT', 'SRV', 'PTR', 'NS', 'CAA', 'HTTPS']
/** The types to which an existing set can change in one step. */
const CONVERSIONS: Readonly<Record<string, readonly string[]>> = {
  A: ['CNAME', 'ALIAS'],
  AAAA: ['CNAME', 'ALIAS'],
  CNAME: ['A', 'AAAA', 'ALIAS'],
  ALIAS: ['A', 'AAAA', 'CNAME'],
}
const EXAMPLES: Readonly<Record<string, string>> = {
  A: '10.0.0.5',
  AAAA: 'fd00::5',
  MX: '10 mail.corp.example',
  SRV: '0 1 389 ldap.corp.example',
  CAA: '0 issue "ca.example"',
  HTTPS: '1 . alpn=h2',
}
/** The types for which the form has each checkbox. */
const BOX_TYPES = { reverse: ['', 'A', 'AAAA'], short: ['', 'A', 'AAAA', 'CNAME', 'ALIAS'] }
const SERVICES_MAX = 50
/** What the server takes for an empty field of a new set. An existing set keeps its TTL. */
const DEFAULT_TTL = '60'

interface Props {
  readonly onClose: () => void
  readonly refetch: () => void
}

export function AddRecordDialog({ onClose, refetch }: Props) {
  const texts = recordTexts()
  return (
    <FormDialog
      name="add-record"
      title={texts.add}
      confirmText={texts.save}
      save={(form) => addRecord({ ...paramsOf(form), name: form['name'] ?? '' }).then(refetch)}
      onClose={onClose}
    >
      <FormField
        label={texts.name}
        name="name"
        required
        placeholder="nas.corp.example"
        spellcheck={false}
        autocapitalize="none"
      />
      <SetFields
        types={TYPES}
        initial={{ type: '', values: '', ttl: '', reverse: '', short: '', note: '' }}
      />
      <p class="quiet">{texts.hostDefaults}</p>
    </FormDialog>
  )
}

function paramsOf(form: FormValues): Omit<Params<'PUT /record'>, 'name'> {
  const { type, values = '', ttl, reverse, short, note } = form
  return { type, values, ttl, reverse: unchecked(reverse), short: unchecked(short), note }
}

function fieldsOf({ type, values, ttl, reverse, short, note }: RecordSetJson): FormValues {
  return {
    type,
    values: (type === 'TXT' ? values.map(readableText) : values).join('\n'),
    ttl: `${ttl}`,
    reverse: reverse.length > 0 ? 'true' : '',
    short: short ? 'true' : '',
    note: note ?? '',
  }
}

export function EditRecordDialog({ set, onClose, refetch }: Props & { set: RecordSetJson }) {
  const texts = recordTexts()
  const edit = useEdit(set, {
    read: () => fetchSet(set),
    fieldsOf,
    labels: {
      values: texts.value,
      ttl: texts.ttl,
      reverse: texts.hasReverse,
      short: texts.hasShort,
      note: texts.note,
    },
  })
  const write = (to: FormValues, from: RecordSetJson): Promise<void> => {
    // An untouched box leaves a set alone in which only some addresses have a PTR.
    const choice = (box: 'reverse' | 'short'): boolean | undefined =>
      to[box] === fieldsOf(from)[box] ? undefined : to[box] !== ''
    return saveRecord(
      from,
      { ...paramsOf(to), reverse: choice('reverse'), short: choice('short') },
      refetch,
    )
  }
  const { type } = edit.loaded
  return (
    <FormDialog
      name="edit-record"
      title={texts.editTitle(labelOf(set))}
      confirmText={texts.save}
      save={(values) => edit.save({ reverse: '', short: '', ...values }, write).then(refetch)}
      onClose={onClose}
    >
      {set.isBesideAlias === true && <p class="note warn">{texts.replacesAlias}</p>}
      <SetFields types={[type, ...(CONVERSIONS[type] ?? [])]} initial={fieldsOf(edit.loaded)} />
    </FormDialog>
  )
}

function SetFields({ types, initial }: { types: readonly string[]; initial: FormValues }) {
  const texts = recordTexts()
  const [type, setType] = useState(initial['type'] ?? '')
  const [values, setValues] = useState(initial['values'] ?? '')
  const isExisting = initial['type'] !== ''
  const onSelect = (next: string): void => {
    setType(next)
    if (isExisting) setValues(next === initial['type'] ? (initial['values'] ?? '') : '')
  }
  return (
    <>
      <label class="asked">
        {texts.type}
        <select
          name="type"
          value={type}
          onChange={({ currentTarget }) => onSelect(currentTarget.value)}
        >
          {types.map((option) => (
            <option key={option} value={option}>
              {option || texts.automatic}
            </option>
          ))}
        </select>
      </label>
      {type === '' || type === 'CNAME' || type === 'ALIAS' ? (
        <TargetField value={values} onInput={setValues} />
      ) : (
        <label class="asked">
          {texts.values}
          <textarea
            class="mono"
            name="values"
            rows={3}
            required
            spellcheck={false}
            placeholder={EXAMPLES[type]}
            value={values}
            onInput={({ currentTarget }) => setValues(currentTarget.value)}
          />
        </label>
      )}
      {type === 'ALIAS' && <p class="quiet">{texts.aliasEffect}</p>}
      {isExisting && type === 'CNAME' && type !== initial['type'] && (
        <p class="note warn">{texts.replacesAddresses}</p>
      )}
      {type === 'ALIAS' && /^A+$/.test(initial['type'] ?? '') && (
        <p class="note warn">{texts.keepsAddresses}</p>
      )}
      <TtlField type={type} initial={initial} />
      <FormField label={texts.note} name="note" defaultValue={initial['note']} maxLength={200} />
      {(['reverse', 'short'] as const).map(
        (box) =>
          BOX_TYPES[box].includes(type) && (
            <label key={box} class="checkbox-field">
              <input type="checkbox" name={box} value="true" defaultChecked={initial[box] !== ''} />
              {texts[box]}
            </label>
          ),
      )}
    </>
  )
}

function TtlField({ type, initial }: { type: string; initial: FormValues }) {
  // DNS serves an ALIAS with its service's TTL, so the stored one is neither shown nor changed.
  if (type === 'ALIAS') return <input type="hidden" name="ttl" value={initial['ttl']} />
  const keepsTtl = type !== '' && type === initial['type']
  return (
    <FormField
      label={recordTexts().ttlField}
      name="ttl"
      defaultValue={initial['ttl']}
      placeholder={keepsTtl ? initial['ttl'] : DEFAULT_TTL}
    />
  )
}

/** A value field that suggests the services of the selected namespace. */
function TargetField({ value, onInput }: { value: string; onInput: (value: string) => void }) {
  const texts = recordTexts()
  const id = useId()
  const [search = ''] = value.split('.', 1)
  const params = { namespaceId: namespaceId.value, search, limit: SERVICES_MAX }
  const { value: list } = useQuery('GET /services', params, 'once')
  return (
    <>
      <FormField
        label={texts.value}
        name="values"
        list={id}
        required
        placeholder={texts.valueHint}
        spellcheck={false}
        autocapitalize="none"
        value={value}
        onInput={({ currentTarget }) => onInput(currentTarget.value)}
      />
      <datalist id={id}>
        {list?.services.map(({ dns }) => (
          <option key={dns} value={dns} />
        ))}
      </datalist>
    </>
  )
}
