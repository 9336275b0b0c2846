import { it } from 'vitest'
import { checkSeed, range, seeds } from './check-seed.ts'
import { testKit } from './kit-subject.ts'
import { describeServers } from './on-every-server.ts'

it.each(seeds(range(41, 400)))('the test kit follows the reference model with seed %i', (seed) =>
  checkSeed(testKit, seed),
)

describeServers(() => seeds([...range(1, 18), ...range(1001, 1012)]))
