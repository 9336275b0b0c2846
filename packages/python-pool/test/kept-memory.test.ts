import { expect, test } from 'vitest'
import { KeptMemory } from '../src/kept-memory.ts'

function after(...attempts: readonly (readonly [algorithm: string, heldBytes: number])[]): KeptMemory {
  const memory = new KeptMemory()
  memory.measured(100)
  for (const [algorithm, heldBytes] of attempts) {
    memory.algorithm = algorithm
    memory.measured(heldBytes)
  }
  return memory
}

test('the algorithm that kept most is blamed, not the one that ran last', () => {
  expect(
    after(['leaks', 300], ['leaks', 500], ['reads', 510]).keeperPast({ of: 'held', bytes: 505 }),
  ).toEqual({
    algorithm: 'leaks',
    bytes: 400,
  })
})

test('imports, and memory that comes and goes, are no leak', () => {
  expect(after(['fits', 400], ['fits', 200], ['fits', 400]).leaks).toEqual([{ algorithm: 'fits', bytes: 0 }])
})

test('nobody is blamed for the size of a new process', () => {
  expect(after().keeperPast({ of: 'held', bytes: 1 })).toBeNull()
})

test('a bound on leaks spares a large model that is loaded once, and blames what grows beside it', () => {
  const bound = { of: 'leaked', bytes: 1_000 } as const
  const attempts = [
    ['model', 5_000],
    ['model', 5_010],
    ['leaks', 5_600],
    ['leaks', 6_200],
  ] as const
  expect(after(...attempts).keeperPast(bound)).toBeNull()
  expect(after(...attempts, ['leaks', 6_800]).keeperPast(bound)).toEqual({ algorithm: 'leaks', bytes: 1_200 })
})
