import { expect, test } from 'vitest'
import { DeliveryWait } from '../../../../src/app/cli/config/delivery.ts'
import { md5 } from '../../../../src/kernel/hash.ts'

const OLD = { address: 'a', md5: md5('old'), isCurrent: false, release: 'all' }
const NEW = { ...OLD, md5: md5('new'), isCurrent: true }
const POLLING = { ...OLD, isBetweenPolls: true }

test.for<[string, (ms: number) => object, RegExp]>([
  ['nobody listens', () => ({}), /^warning: nobody listens to app\n$/],
  [
    'a listener follows',
    (ms) => ({ clients: [ms < 9_000 ? OLD : NEW] }),
    /^0 of 1.*\n1 listener up/,
  ],
  ['one is behind', () => ({ clients: [NEW, { ...OLD, address: 'b' }] }), /Behind: b$/],
  ['its member is behind', () => ({ clients: [{ ...OLD, isCurrent: true }] }), /Behind: a$/],
  [
    'a listener has a gray release',
    () => ({ clients: [{ ...OLD, isCurrent: true, release: 'tag:blue' }] }),
    /^1 listener up to date, 1 of them with a gray release\n$/,
  ],
  [
    'one of two at an address leaves',
    (ms) => ({ clients: ms === 0 ? [OLD, OLD] : [NEW] }),
    /stopped listening meanwhile: a\n1 listener up to date\n$/,
  ],
  ['one polls without fetching', (ms) => ({ clients: [ms === 0 ? OLD : POLLING] }), /Behind: a$/],
  [
    'one polls once more and leaves, which delays the end only once',
    (ms) => ({ clients: ms === 0 ? [OLD] : ms < 55_000 ? [POLLING] : [] }),
    /stopped listening meanwhile: a\n.*nobody listens to app\n$/,
  ],
  ['one returns behind', (ms) => ({ clients: ms > 0 && ms < 5_000 ? [] : [OLD] }), /Behind: a$/],
  ['one reconnects behind', (ms) => ({ clients: ms < 1_500 ? [NEW] : [NEW, OLD] }), /Behind: a$/],
  [
    'a member returns',
    (ms) => ({ clients: [NEW], isWhole: ms > 5_000 }),
    /waiting for a member.*\n1 listener up/,
  ],
  ['a member is silent', () => ({ clients: [NEW], isWhole: false }), /not confirmed.*A member/],
  ['somebody else publishes', () => ({ md5: md5('other') }), /has changed again$/],
])('--wait tells if %s', async ([, respond, expected]) => {
  let ms = 0
  let output = ''
  const api = {
    call: async () => ({ md5: NEW.md5, isWhole: true, clients: [], ...respond(ms) }) as never,
  }
  const clock = { now: () => ms, sleep: async (delay: number) => (ms += delay) }
  const wait = new DeliveryWait({ api, writeStderr: (text) => (output += text) }, 'app', clock)
  await wait.begin('new')
  await wait.finish(60_000).catch((error: unknown) => (output += String(error)))
  expect(output).toMatch(expected)
})
