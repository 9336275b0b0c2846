import { afterAll, beforeAll, test } from 'vitest'
import { checkFollowers } from './follower-ledger.ts'
import { FollowerSite } from './follower-site.ts'

const site = new FollowerSite()
beforeAll(() => site.start())
afterAll(() => site.stop())

const seeds = Array.from({ length: 4 }, (_, index) => index)

test.for(seeds)('a follower reports each row once, or attention names it (seed %i)', (seed) =>
  checkFollowers(site, seed),
)
