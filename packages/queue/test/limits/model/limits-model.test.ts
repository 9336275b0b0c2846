import { it } from 'vitest'
import { checkSeed, seeds } from './check-seed.ts'
import { testKit } from './kit-subject.ts'

it.each(seeds(1, 30))('the test kit follows the reference model with seed %i', (seed) =>
  checkSeed(testKit, seed),
)
