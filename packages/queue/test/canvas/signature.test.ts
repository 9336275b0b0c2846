import { expect, test } from 'vitest'
import { chain, chord, group, signature } from '../../src/canvas/signature.ts'

const step = signature('step')

test.each([
  ['write group(...list)', () => group([] as never)],
  ['write group(...list)', () => group([step, step] as never)],
  ['write chain(...list)', () => chain([step, step] as never)],
  ['member 2 of the chain is not a signature', () => chain(step, undefined as never)],
  ['member 1 of the chord is not a signature', () => chord([[step] as never], step as never)],
])('a member that is no signature is refused: %s', (message, compose) => {
  expect(compose).toThrow(message)
})
