/** Train asynchronously, predict synchronously, on the UCI credit data: what is served is what Python says, and no change of a version costs a request. */
import { afterAll, beforeAll, describe, test } from 'vitest'
import { allCreditRows } from '../../support/credit-data.ts'
import { Platform, type Mode } from '../../support/platform.ts'
import {
  changeVersions,
  compareWithLibrary,
  deployModels,
  detectDrift,
  type ServedModels,
} from './credit-serving.ts'

describe.each<Mode>(['embedded', 'distributed'])('%s', (mode) => {
  let platform: Platform
  let served: ServedModels

  beforeAll(async () => {
    platform = await (await Platform.create(mode)).start()
    served = await deployModels(platform, allCreditRows)
  })
  afterAll(() => platform?.destroy())

  test('1,000 rows, one by one over HTTP, get the probabilities that scikit-learn gives them', () =>
    compareWithLibrary(served))

  test('these scores are like those of the training; of rows from another world they are not', () =>
    detectDrift(served))

  test('a new version, a canary of 10 %, a promotion and a rollback cost no request', () =>
    changeVersions(served))
})
