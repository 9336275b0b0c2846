import { execFile } from 'node:child_process'
import { randomInt } from 'node:crypto'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { python } from '../../support/credit-evaluation.ts'
import type { Platform } from '../../support/platform.ts'
import { root } from '../../support/processes.ts'

/** The properties of check.py that compare the ways to run a DAG, by the title of their test. */
export const comparisons = [
  ['get the same values', ['arguments', 'passed_values', 'parameters', 'cache_keys']],
  ['get the same frames', ['plain_frames', 'pandas_frames']],
  [
    'get the same Series, arrays, Polars, files and objects',
    ['other_ports', 'files_of_items', 'arrays_of_items_and_children'],
  ],
  ['start from the same state, or a warning names the line', ['process_state', 'module_changes']],
] as const

/** The properties that compare `Dag.test` with the scheduler. */
export const schedulerRules = [
  'trigger_rules',
  'references',
  'built_ins',
  'joins',
  'table_items',
  'last_values',
]

/** The short form has every kind of value, frame and rule, but fewer operators. */
export function runProperties(platform: Platform, size: 'short' | 'full', names: readonly string[]) {
  const seed = process.env['TEST_SEED'] ?? String(randomInt(1e9))
  return promisify(execFile)(python, [join(import.meta.dirname, 'check.py'), seed, size, ...names], {
    cwd: platform.scratchDir,
    maxBuffer: 2 ** 26,
    env: {
      ...process.env,
      PYTHONPATH: join(root, 'packages', 'operators', 'src'),
      CELERIAC_SERVER: platform.api.url,
      CELERIAC_API_TOKEN: platform.api.token,
    },
  })
}
