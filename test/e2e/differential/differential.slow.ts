import { afterAll, beforeAll, describe, test } from 'vitest'
import { Platform } from '../../support/platform.ts'
import { comparisons, runProperties, schedulerRules } from './run-properties.ts'

let platform: Platform

beforeAll(async () => {
  platform = await Platform.create('embedded')
  await platform.start()
})
afterAll(() => platform?.destroy())

describe('a direct call, a local test, a run, a rerun and a cached run', () => {
  test.each(comparisons)('%s', (_title, names) => runProperties(platform, 'full', names))
})

test('a local test follows the rules of the scheduler', () => runProperties(platform, 'full', schedulerRules))
