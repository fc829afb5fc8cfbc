import { expect, test } from 'vitest'
import { MemoryCopy } from './memory-ephemeral-store.ts'
import { GOOD, HOOK, textsOf, NotifierFixture } from './notifier-fixture.ts'

const SIZES = [[['a']], [['a', 'b', 'c']]]

test.each(SIZES)('members %j lose only the rejected event', async (members) => {
  const world = new NotifierFixture(members)
  world.answer = (_, body) => (body.includes('bad') ? { status: 400, text: '' } : GOOD)
  for (const name of ['first', 'bad', 'third']) world.note(name, 'silent')
  await world.pass(60)
  expect(textsOf(world)).toHaveLength(2)
  world.note('later', 'silent')
  await world.pass(30)
  expect(textsOf(world)).toHaveLength(3)
  await world.pass(56 * 60)
  expect(textsOf(world)).toEqual(
    ['first', 'third', 'later'].map((name) => expect.stringContaining(name)),
  )
  expect(world.log.filter((event) => event === 'notify_given_up')).toHaveLength(1)
  expect(world.waiting).toEqual(members.map(() => 0))
})

test.each(SIZES)('members %j send nothing before Retry-After has passed', async (members) => {
  const world = new NotifierFixture(members)
  const times: number[] = []
  world.answer = () =>
    times.push(world.clock.now()) === 1 ? { status: 429, text: '', retryAfterMs: 120_000 } : GOOD
  world.publish(1)
  await world.pass(130)
  const [first = 0, second = 0] = times
  expect(second - first).toBeGreaterThanOrEqual(120_000)
  expect(textsOf(world)).toHaveLength(1)
})

test('Retry-After delays a message by at most 15 minutes', async () => {
  const world = new NotifierFixture()
  world.answer = () => ({ status: 503, text: '', retryAfterMs: Infinity })
  world.publish(1)
  await world.pass(5)
  world.answer = () => GOOD
  await world.pass(15 * 60)
  expect(textsOf(world)).toHaveLength(1)
})

test('a template that does not fit the chat is logged once', () => {
  const world = new NotifierFixture([])
  const hook = { ...HOOK, url: 'https://oapi.dingtalk.com/robot/send?access_token=X' }
  const notifier = world.add('a', false, new MemoryCopy(), [hook])
  notifier.setStatic([hook])
  notifier.setStatic([{ ...hook, template: 'dingtalk' }])
  expect(world.log).toEqual(['notify_template_mismatch'])
})
