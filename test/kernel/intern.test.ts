import { expect, test } from 'vitest'
import { detach, intern } from '../../src/kernel/intern.ts'

test.each(['', 'zone', 'preserved.register.source', '🦊 is cut in the middle', 'x'.repeat(65)])(
  'interning and detaching leave the text %j unchanged',
  (text) => {
    expect([intern(text), intern(text), detach(text)]).toEqual([text, text, text])
  },
)
