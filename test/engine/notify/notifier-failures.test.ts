import { expect, test } from 'vitest'
import { MemoryEphemeralStore } from '../memory-ephemeral-store.ts'
import { GOOD, HOOK, textsOf, NotifierFixture } from './notifier-fixture.ts'

const SIZES = [[['a']], [['a', 'b', 'c']]]

test.each(SIZES)('members %j lose only the rejected event', async (members) => {
  const fixture = new NotifierFixture(members)
  fixture.answer = (_, body) => (body.includes('bad') ? { status: 400, text: '' } : GOOD)
  for (const name of ['first', 'bad', 'third']) fixture.note(name, 'silent')
  await fixture.pass(60)
  expect(textsOf(fixture)).toHaveLength(2)
  fixture.note('later', 'silent')
  await fixture.pass(30)
  expect(textsOf(fixture)).toHaveLength(3)
  await fixture.pass(56 * 60)
  expect(textsOf(fixture)).toEqual(
    ['first', 'third', 'later'].map((name) => expect.stringContaining(name)),
  )
  expect(fixture.log.filter((event) => event === 'notify_given_up')).toHaveLength(1)
  expect(fixture.waiting).toEqual(members.map(() => 0))
})

test.each(SIZES)('members %j send nothing before Retry-After has passed', async (members) => {
  const fixture = new NotifierFixture(members)
  const times: number[] = []
  fixture.answer = () =>
    times.push(fixture.clock.now()) === 1 ? { status: 429, text: '', retryAfterMs: 120_000 } : GOOD
  fixture.publish(1)
  await fixture.pass(130)
  const [first = 0, second = 0] = times
  expect(second - first).toBeGreaterThanOrEqual(120_000)
  expect(textsOf(fixture)).toHaveLength(1)
})

test('Retry-After delays a message by at most 15 minutes', async () => {
  const fixture = new NotifierFixture()
  fixture.answer = () => ({ status: 503, text: '', retryAfterMs: Infinity })
  fixture.publish(1)
  await fixture.pass(5)
  fixture.answer = () => GOOD
  await fixture.pass(15 * 60)
  expect(textsOf(fixture)).toHaveLength(1)
})

test('a template that does not fit the chat is logged once', () => {
  const fixture = new NotifierFixture([])
  const hook = { ...HOOK, url: 'https://oapi.dingtalk.com/robot/send?access_token=X' }
  const notifier = fixture.add('a', false, new MemoryEphemeralStore(), [hook])
  notifier.setStatic([hook])
  notifier.setStatic([{ ...hook, template: 'dingtalk' }])
  expect(fixture.log).toEqual(['notify_template_mismatch'])
})

test('a webhook that rejects everything keeps failing until it accepts the latest event', async () => {
  const fixture = new NotifierFixture(['a'])
  fixture.answer = () => ({ status: 400, text: '' })
  for (const name of ['first', 'second']) fixture.note(name, 'silent')
  await fixture.pass(70 * 60)
  expect(fixture.waiting).toEqual([1])
  fixture.answer = () => GOOD
  await fixture.pass(6 * 60)
  expect(textsOf(fixture)).toEqual([expect.stringContaining('second')])
})
