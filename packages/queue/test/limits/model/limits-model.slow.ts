import { it } from 'vitest'
import { checkSeed, seeds } from './check-seed.ts'
import { testKit } from './kit-subject.ts'
import { describeServers } from './on-every-server.ts'

it.each(seeds(101, 700))('the test kit follows the reference model with seed %i', (seed) =>
  checkSeed(testKit, seed),
)

describeServers(() => seeds(101, 136))
