/** The type check runs these tests. At run time, they only show that the values pass through. */
import { expect, expectTypeOf, test } from 'vitest'
import {
  exactly,
  type OnlyDeclaredFields,
} from '../../../../src/adapters/http/cairn/exact-fields.ts'
import type { ExactForm } from '../../../../src/app/remote/api-client.ts'

interface Body {
  readonly rows: readonly { readonly name: string; readonly note?: string | undefined }[]
  readonly metadata: Readonly<Record<string, string>>
}

test('declared fields, and any key of a map, are accepted', () => {
  const value = { rows: [{ name: 'a', note: 'b' }], metadata: { anything: 'c' } }
  const body: Body = exactly(value)
  expect(body).toBe(value)
})

test('an undeclared field of a row is named', () => {
  type Renamed = { rows: { name: string; remark?: string }[]; metadata: Record<string, string> }
  expectTypeOf<OnlyDeclaredFields<Renamed, Body>>().toEqualTypeOf<{ undeclaredField: 'remark' }>()
})

test('a form with a misspelt parameter is no form', () => {
  type Right = { ip: string; dryRun: string }
  type Misspelt = { ip: string; dryrun: string }
  expectTypeOf<Right>().toExtend<ExactForm<Right>>()
  expectTypeOf<Misspelt>().not.toExtend<ExactForm<Misspelt>>()
})
