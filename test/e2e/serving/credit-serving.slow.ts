/** Train asynchronously, predict synchronously, on the UCI credit data: what is served is what Python says, and no change of a version costs a request. */
import { afterAll, beforeAll, test } from 'vitest'
import { allCreditRows } from '../../support/credit-data.ts'
import { Platform } from '../../support/platform.ts'
import {
  changeVersions,
  compareWithLibrary,
  deployModels,
  detectDrift,
  type ServedModels,
} from './credit-serving.ts'

let platform: Platform
let served: ServedModels

// canonical.e2e.ts runs these checks on RabbitMQ and PostgreSQL.
beforeAll(async () => {
  platform = await (await Platform.create('embedded')).start()
  served = await deployModels(platform, allCreditRows)
})
afterAll(() => platform?.destroy())

test('1,000 rows, one by one over HTTP, get the probabilities that scikit-learn gives them', () =>
  compareWithLibrary(served))

test('these scores are like those of the training; of rows from another world they are not', () =>
  detectDrift(served))

test('a new version, a canary of 10 %, a promotion and a rollback cost no request', () =>
  changeVersions(served))
