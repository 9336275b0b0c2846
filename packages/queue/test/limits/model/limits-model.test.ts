import { it } from 'vitest'
import { checkSeed, range, seeds } from './check-seed.ts'
import { testKit } from './kit-subject.ts'

it.each(seeds(range(1, 40)))('the test kit follows the reference model with seed %i', (seed) =>
  checkSeed(testKit, seed),
)
