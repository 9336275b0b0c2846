import { afterAll, beforeAll, test } from 'vitest'
import { checkCorrections } from './correction-ledger.ts'
import { checkFollowers } from './follower-ledger.ts'
import { FollowerSite } from './follower-site.ts'

const site = new FollowerSite()
beforeAll(() => site.startOnPostgres())
afterAll(() => site.stop())

const seeds = Array.from({ length: 10 }, (_, index) => index)

test.for(seeds)('a follower reports each row once, or attention names it (seed %i)', (seed) =>
  checkFollowers(site, seed),
)

const [first = 10, last = 19] = process.env['MODEL_SEEDS']?.split('-').map(Number) ?? []

test.for(Array.from({ length: last - first + 1 }, (_, index) => first + index))(
  'each table is right or listed, and one repair makes all right (seed %i)',
  (seed) => checkCorrections(site, seed),
)
