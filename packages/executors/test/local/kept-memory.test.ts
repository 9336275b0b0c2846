import { expect, test } from 'vitest'
import { KeptMemory } from '../../src/local/kept-memory.ts'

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
  expect(after(['leaks', 300], ['leaks', 500], ['reads', 510]).largest).toEqual({
    algorithm: 'leaks',
    bytes: 400,
  })
})

test('imports, and memory that comes and goes, are no leak', () => {
  expect(after(['fits', 400], ['fits', 200], ['fits', 400]).leaks).toEqual([{ algorithm: 'fits', bytes: 0 }])
})

test('nobody is blamed for the size of a new process', () => {
  expect(after().largest).toBeNull()
})
