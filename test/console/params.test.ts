import { expectTypeOf, test } from 'vitest'
import type { callRoute } from '../../src/console/api/client.ts'

/** The type check fails on this file if the console could send a wrong parameter. */
test("the console's parameters have the types of their route", () => {
  type Argument<Sent> = Parameters<typeof callRoute<'POST /hosts/drain', Sent>>[1]
  type IsAccepted<Sent> = Sent extends Argument<Sent> ? true : false
  expectTypeOf<IsAccepted<{ ip: string; keep: boolean }>>().toEqualTypeOf<true>()
  expectTypeOf<IsAccepted<{ ip: string; keep: string }>>().toEqualTypeOf<false>()
  expectTypeOf<IsAccepted<{ ip: string; dryRun: boolean }>>().toEqualTypeOf<false>()
  expectTypeOf<IsAccepted<{ keep: boolean }>>().toEqualTypeOf<false>()
})
