import { useRef, useState } from 'preact/hooks'
import { ApiRequestError } from '../api/client.ts'
import { defineTexts } from '../i18n.ts'
import { changedFields, mergeFields, type Fields } from './merge-fields.ts'

const VALUE_LENGTH_MAX = 120

const conflictTexts = defineTexts(
  {
    changed: 'Not saved: somebody else changed this after you opened the dialog.',
    removed: 'Not saved: somebody else removed this after you opened the dialog.',
    keeps: 'Save again to keep their changes and add yours.',
    replaces: (fields: readonly string[]) =>
      `If you save again, your value replaces theirs for: ${fields.join(', ')}.`,
    none: 'none',
  },
  {
    changed: '未保存：打开对话框后，其他人修改了此内容。',
    removed: '未保存：打开对话框后，其他人删除了此内容。',
    keeps: '再次保存将保留对方的修改，并加入你的修改。',
    replaces: (fields) => `再次保存将用你的值覆盖对方的值：${fields.join('、')}。`,
    none: '无',
  },
)

interface EditSource<Version, Value> {
  /** Fetches the stored version. Returns undefined, or rejects with 404, if it was removed. */
  readonly read: () => Promise<Version | undefined>
  readonly fieldsOf: (version: Version) => Fields<Value>
  /** The names that the form gives to the fields. Other fields are shown by their key. */
  readonly labels?: Fields<string>
}

interface Edit<Version, Value> {
  /** The version at the time the dialog opened. Fill the form from it, never from live data. */
  readonly loaded: Version
  /**
   * Saves the form's fields with `write`, which must make the server respond with 409 unless `from`
   * is still stored. After a conflict, rejects with a description of the other user's changes. The
   * next call then applies this user's changes on top of them.
   */
  readonly save: <Result>(
    edited: Fields<Value>,
    write: (to: Fields<Value>, from: Version) => Promise<Result>,
  ) => Promise<Result>
}

/** Ties a dialog to the version that it loaded, so that it never overwrites an unseen change. */
export function useEdit<Version, Value>(
  version: Version,
  { read, fieldsOf, labels = {} }: EditSource<Version, Value>,
): Edit<Version, Value> {
  const [loaded] = useState(version)
  /** The latest version that the user has been told about. */
  const seen = useRef(version)
  const save: Edit<Version, Value>['save'] = async (edited, write) => {
    const base = fieldsOf(loaded)
    const before = fieldsOf(seen.current)
    try {
      return await write(mergeFields(base, edited, before), seen.current)
    } catch (error) {
      if (!hasStatus(error, 409)) throw error
      const current = await read().catch((failure: unknown) => {
        if (hasStatus(failure, 404)) return undefined
        throw failure
      })
      if (current === undefined) throw new Error(conflictTexts().removed, { cause: error })
      const after = fieldsOf(current)
      seen.current = current
      // The server also responds with 409 for reasons other than a concurrent change.
      if (changedFields(before, after).length === 0) throw error
      throw new Error(describeConflict(base, edited, after, labels), { cause: error })
    }
  }
  return { loaded, save }
}

function hasStatus(error: unknown, status: number): boolean {
  return error instanceof ApiRequestError && error.status === status
}

function describeConflict<Value>(
  loaded: Fields<Value>,
  edited: Fields<Value>,
  current: Fields<Value>,
  labels: Fields<string>,
): string {
  const texts = conflictTexts()
  const labelOf = (field: string): string => ownValue(labels, field) ?? field
  const show = (fields: Fields<Value>, field: string): string => {
    const value = ownValue(fields, field) ?? ''
    const text = typeof value === 'string' ? value : JSON.stringify(value)
    return text.slice(0, VALUE_LENGTH_MAX) || texts.none
  }
  const theirs = changedFields(loaded, current)
  const replaced = changedFields(current, mergeFields(loaded, edited, current)).filter((field) =>
    theirs.includes(field),
  )
  return [
    texts.changed,
    ...theirs.map(
      (field) => `• ${labelOf(field)}: ${show(loaded, field)} → ${show(current, field)}`,
    ),
    replaced.length === 0 ? texts.keeps : texts.replaces(replaced.map(labelOf)),
  ].join('\n')
}

function ownValue<Value>(fields: Fields<Value>, field: string): Value | undefined {
  return Object.hasOwn(fields, field) ? fields[field] : undefined
}
