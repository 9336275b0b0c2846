import { afterAll, beforeAll, test } from 'vitest'
import { Platform } from '../../support/platform.ts'
import { runProperties } from './run-properties.ts'

let platform: Platform

beforeAll(async () => {
  platform = await Platform.create('embedded')
  await platform.start()
})
afterAll(() => platform?.destroy())

// Only these properties read IS_FULL. differential.journey.ts runs the others at their only size.
test.each([
  ['every way to run a DAG gets the same values', ['arguments', 'passed_values']],
  ['every way to run a DAG gets the same frames', ['plain_frames', 'pandas_frames']],
  ['a local test follows the rules of the scheduler', ['trigger_rules', 'table_items', 'last_values']],
])('%s', (_title, names) => runProperties(platform, 'full', names))
