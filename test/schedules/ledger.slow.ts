import { afterAll, beforeAll, test } from 'vitest'
import { LedgerPlatform } from './ledger-platform.ts'
import { checkLedger } from './ledger.ts'
import { checkWriterLedger } from './writer-ledger.ts'

const platform = new LedgerPlatform()
beforeAll(() => platform.start())
afterAll(() => platform.stop())

const seeds = Array.from({ length: 21 }, (_, index) => index)

test.for(seeds)('each row is loaded once, or attention names its interval (seed %i)', (seed) =>
  checkLedger(platform, seed),
)

test.for(seeds)(
  'each table is as if the runs had been in order, or a warning names the days (seed %i)',
  (seed) => checkWriterLedger(platform, seed),
)
