import { afterAll, beforeAll, test } from 'vitest'
import { LedgerPlatform } from './ledger-platform.ts'
import { checkLedger } from './ledger.ts'

const platform = new LedgerPlatform()
beforeAll(() => platform.start())
afterAll(() => platform.stop())

test.for([0, 1, 2])('each row is loaded once, or attention names its interval (seed %i)', (seed) =>
  checkLedger(platform, seed),
)
