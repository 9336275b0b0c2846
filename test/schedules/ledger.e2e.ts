import { afterAll, beforeAll, test } from 'vitest'
import { LedgerPlatform } from './ledger-platform.ts'
import { checkLedger } from './ledger.ts'

const platform = new LedgerPlatform()
beforeAll(() => platform.start())
afterAll(() => platform.stop())

// Every history has each mishap. This seed's policy catches up within a limit and waits for the previous run.
test.for([1])('each row is loaded once, or attention names its interval (seed %i)', (seed) =>
  checkLedger(platform, seed),
)
