import type {
  LeftAddressJson,
  NewZoneKeyResponse,
  RecordChangeResponse,
  RecordEditResponse,
  RecordImportResponse,
  RecordSetJson,
  ZoneJson,
} from '../../../api/records.ts'
import { callRoute, ApiRequestError } from '../../api/client.ts'
import type { Params } from '../../api/routes.ts'
import { choiceDialog, confirmDialog } from '../../components/confirm-dialog.tsx'
import { toastOnError } from '../../components/error-toast.ts'
import { namespaceId } from '../../foundation/router.ts'
import { describeServerError } from '../../foundation/server-errors.ts'
import { toast } from '../../foundation/toast.tsx'
import { recordTexts } from './texts.ts'
import { zoneKeyTexts } from './zone-texts.ts'
import { confirmAndSend, requirePreview } from '../../components/guard.ts'
import type { GuardParams } from '../../../api/sent-params.ts'

type WriteOptions = GuardParams & Pick<Params<'PUT /record'>, 'dryRun' | 'wait'>

/** Turns a change of records into its preview. */
export const PREVIEW: WriteOptions = { dryRun: true, wait: false }

export function displayName(name: string): string {
  return name.replace(/\.$/, '')
}

export function labelOf({ name, type }: RecordSetJson): string {
  return `${displayName(name)} ${type}`
}

export async function fetchSet({ name, type }: RecordSetJson): Promise<RecordSetJson | undefined> {
  const { records } = await callRoute('GET /records', { name, type })
  return records.find(({ source }) => source === 'stored')
}

export async function addRecord(typed: Params<'POST /record'>): Promise<void> {
  const texts = recordTexts()
  const form = { ...typed, namespaceId: namespaceId.value, note: typed.note || undefined }
  const send = (options: WriteOptions): Promise<RecordEditResponse> =>
    explained(callRoute('POST /record', { ...form, ...options }))
  const response = await confirmAndSend(
    () => send(PREVIEW),
    (guard) => send({ ...guard, wait: true }),
    (preview) => {
      // Somebody who picks a taken name would send a part of its traffic to another host.
      const taken = preview?.changes.find(({ type, from }) => /^A+$/.test(type) && from !== '')
      return (
        taken && {
          title: texts.addAnother(displayName(taken.name)),
          text: taken.from,
          confirmText: texts.add,
        }
      )
    },
  )
  const name = displayName(response.changes[0]?.name ?? '')
  const others = response.sharedWith.flatMap(({ names }) => names.map(displayName))
  const notes = [
    response.changed ? texts.added(name) : texts.unchanged,
    response.isNewName && !name.includes('.') && texts.noDomain,
    ...response.lacks.map((part) => texts.lacks[part]),
    response.isNewDomain && texts.newDomain,
    others.length > 0 && texts.sharedWith(others.slice(0, 5).join(', ')),
  ]
  report(response, notes.filter(Boolean).join(' · '))
}

/** Saves a set unless `from` has changed, or a set of its new type has appeared. */
export async function saveRecord(
  from: RecordSetJson,
  form: Omit<Params<'PUT /record'>, 'name'>,
  refetch: () => void,
): Promise<void> {
  // An ALIAS may already have static addresses beside it.
  const absent = from.type === 'ALIAS' ? {} : { [String(form.type)]: null }
  const expected = JSON.stringify({ ...absent, ...expectationOf(from) })
  const params = { ...form, name: from.name, namespaceId: namespaceId.value, expected, wait: true }
  const send = (options: WriteOptions): Promise<RecordEditResponse> =>
    explained(callRoute('PUT /record', { ...params, ...options }))
  const response = await confirmAndSend(() => send(PREVIEW), send)
  report(response, recordTexts().saved(displayName(from.name)))
  refetch()
  // The edit dialog closes meanwhile.
  void offerMove(response.leftBehind.filter(({ replacedBy }) => replacedBy)).then(refetch)
}

export async function deleteRecord(set: RecordSetJson): Promise<void> {
  const texts = recordTexts()
  const title = texts.removeTitle(labelOf(set))
  const values = set.values.join(', ').slice(0, 300)
  const { name, type } = set
  const params = { name, type, expected: JSON.stringify(expectationOf(set)), wait: true }
  const send = (options: WriteOptions): Promise<RecordEditResponse> =>
    explained(callRoute('DELETE /record', { ...params, ...options }))
  const sent = confirmAndSend(
    () => send(PREVIEW),
    send,
    (preview) => ({
      title,
      text: [values, ...describeWarnings(preview?.warnings)].join(' · '),
      confirmText: texts.remove,
    }),
  )
  await toastOnError(
    sent.then((response) => {
      const aliases = response.brokenAliases.map(displayName).join(', ')
      report(response, aliases === '' ? texts.removed(labelOf(set)) : texts.brokenAliases(aliases))
      return offerMove(response.leftBehind)
    }),
  )
}

/** Offers to move a host's other names too, or to delete them if its address has no replacement. */
async function offerMove(leftBehind: readonly LeftAddressJson[]): Promise<void> {
  const texts = recordTexts()
  for (const { address, names, replacedBy: to } of leftBehind) {
    const title =
      to === undefined ? texts.removeOthers(address) : texts.moveOthers(address, displayName(to))
    const text = names.map(displayName).join(', ')
    const confirmText = to === undefined ? texts.remove : texts.save
    const route = to === undefined ? 'DELETE /records/address' : 'PUT /records/address'
    const expected = JSON.stringify({ names })
    const send = (options: WriteOptions): Promise<RecordChangeResponse> =>
      explained(callRoute(route, { address, to, expected, wait: true, ...options }))
    const sent = confirmAndSend(() => send(PREVIEW), send, { title, text, confirmText })
    const done = to === undefined ? texts.removed(text) : texts.saved(text)
    if (!(await toastOnError(sent.then((response) => report(response, done))))) return
  }
}

export function importRecords(form: Params<'POST /records/import'>): Promise<RecordImportResponse> {
  return explained(callRoute('POST /records/import', form))
}

/** Deletes a zone, after asking whether its records go too. */
export async function deleteZone({ zone }: ZoneJson): Promise<void> {
  const texts = zoneKeyTexts()
  const name = displayName(zone)
  const send = (options: Omit<Params<'DELETE /zone'>, 'name'>): Promise<RecordChangeResponse> =>
    explained(callRoute('DELETE /zone', { name: zone, wait: true, ...options }))
  const title = texts.removeZoneTitle(name)
  const preview = (keepRecords: boolean): Promise<RecordChangeResponse> =>
    send({ keepRecords, ...PREVIEW })
  const run = async (): Promise<void> => {
    const { removed } = (await requirePreview(() => preview(false), title)).counts
    const choices = [texts.keepRecords, texts.removeRecords]
    const text = texts.hasRecords(removed)
    const choice = removed === 0 ? texts.keepRecords : await choiceDialog({ title, text, choices })
    if (choice === undefined) return
    const keepRecords = choice === texts.keepRecords
    const removals = keepRecords ? 0 : removed
    const expected = JSON.stringify({ removed: removals })
    const question = {
      title,
      text: texts.removeZoneEffect(removals),
      confirmText: recordTexts().remove,
    }
    const response = await confirmAndSend(
      () => preview(keepRecords),
      (guard) => send({ keepRecords, expected, ...guard }),
      question,
    )
    report(response, recordTexts().removed(name))
  }
  await toastOnError(run())
}

export function addKey(form: Params<'POST /zone/key'>): Promise<NewZoneKeyResponse> {
  return explained(callRoute('POST /zone/key', form))
}

export async function deleteKey(name: string): Promise<void> {
  const texts = zoneKeyTexts()
  const question = { title: texts.removeTitle(name), text: texts.removeEffect }
  if (!(await confirmDialog({ ...question, confirmText: recordTexts().remove }))) return
  const params = { name, wait: true }
  const sent = explained(callRoute('DELETE /zone/key', params))
  await toastOnError(sent.then((response) => report(response, recordTexts().removed(name))))
}

export function report(
  { missedMembers, warnings }: Pick<RecordChangeResponse, 'missedMembers' | 'warnings'>,
  done: string,
): void {
  const texts = recordTexts()
  const outcome = missedMembers.length === 0 ? done : texts.missed(missedMembers.join(', '))
  toast([outcome, ...describeWarnings(warnings)].join(' · '))
}

function describeWarnings(warnings: RecordChangeResponse['warnings'] = []): readonly string[] {
  return warnings.map(
    ({ code, name, others }) =>
      recordTexts().warnings(displayName(name), others.map(displayName).join(', '))[code],
  )
}

function expectationOf({ type, values, ttl, reverse, short, note }: RecordSetJson): object {
  return { [type]: { values, ttl, reverse, short, note } }
}

/** Keeps the reason of a denial, which names the lock or the name that the user may not change. */
async function explained<Result>(request: Promise<Result>): Promise<Result> {
  try {
    return await request
  } catch (error) {
    const hasReason =
      error instanceof ApiRequestError && error.status === 403 && error.reason !== undefined
    throw hasReason ? new Error(describeServerError(error), { cause: error }) : error
  }
}
