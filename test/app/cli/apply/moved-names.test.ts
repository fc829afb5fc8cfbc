import { expect, test } from 'vitest'
import { readCommand } from '../../../../src/app/cli/parse-command.ts'
import { HttpFixture } from '../../../adapters/http/fixture.ts'
import { play } from '../../../released/play-inputs.ts'

const BLUE = '[service.blue]\ninstances = ["10.0.0.1:80"]\ncheck.type = "none"\n'
const GREEN = '[service.green]\ninstances = ["10.0.0.2:80"]\ncheck.type = "none"\n'
const LIVE = GREEN.replace('green', 'live')
const NAME = 'names.live = "*"\n'
const MOVED = { answers: { live: '10.0.0.2' }, deadNames: [] }
const REFUSED: unknown = expect.stringMatching(/live belongs to the service blue.*nothing was/s)

test.each([
  ['moves to another service', BLUE + GREEN + NAME, MOVED],
  ['moves with a renamed service', GREEN + NAME, MOVED],
  ['becomes a service', BLUE + LIVE, MOVED],
  ['that is still listed is refused to another service', BLUE + NAME + GREEN + NAME, REFUSED],
  ['that is still listed is refused to a new service', BLUE + NAME + LIVE, REFUSED],
])('an extra name %s', async (title, second, expected) => {
  const argv = ['apply', 'FILE', '--owner', 'shop', '--prune']
  const steps = [BLUE + NAME, second].map((file) => ({ file, argv }))
  const outcomes = play({ readCommand, HttpFixture }, { title, names: ['live'], steps })
  expect((await Array.fromAsync(outcomes))[1]).toEqual(expected)
})
