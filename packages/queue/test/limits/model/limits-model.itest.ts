import { it } from 'vitest'
import { checkSeed, range, seeds } from './check-seed.ts'
import { testKit } from './kit-subject.ts'
import { describeServers } from './on-every-server.ts'

// These seeds have each of the six themes twice.
it.each(seeds(range(11, 22)))('the test kit follows the reference model with seed %i', (seed) =>
  checkSeed(testKit, seed),
)

/** Together these have every option, backlogs, stops, aborts, kills and wipes. The seeds from 1001 freeze a worker or share an id. */
const usual = {
  Redis: [14, 3, 7, 1002],
  'RabbitMQ with Redis': [12, 10, 1, 1001],
  'RabbitMQ with PostgreSQL': [2, 5, 9, 1003],
}

describeServers((kind) => seeds(usual[kind]))
