import { execFile } from 'node:child_process'
import { randomInt } from 'node:crypto'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { afterAll, beforeAll, describe, test } from 'vitest'
import { Platform } from '../support/platform.ts'
import { root } from '../support/processes.ts'

const python = process.env['CELERIAC_PYTHON'] ?? join(root, '.venv', 'bin', 'python')
const seed = process.env['TEST_SEED'] ?? String(randomInt(1e9))
let platform: Platform

beforeAll(async () => {
  platform = await Platform.create('embedded')
  await platform.start()
})
afterAll(() => platform?.destroy())

const check = (names: readonly string[]) =>
  promisify(execFile)(python, [join(import.meta.dirname, 'differential', 'check.py'), seed, ...names], {
    cwd: platform.scratchDir,
    maxBuffer: 2 ** 26,
    env: {
      ...process.env,
      PYTHONPATH: join(root, 'packages', 'operators', 'src'),
      CELERIAC_SERVER: platform.api.url,
      CELERIAC_API_TOKEN: platform.api.token,
    },
  })

describe('a direct call, a local test, a run, a rerun and a cached run', () => {
  test.each([
    ['get the same values', ['arguments', 'passed_values', 'parameters', 'cache_keys']],
    ['get the same frames', ['default_frames', 'pandas_frames']],
    [
      'get the same Series, arrays, Polars, files and objects',
      ['other_ports', 'files_of_items', 'arrays_of_items_and_children'],
    ],
    ['start from the same state, or a warning names the line', ['process_state', 'module_changes']],
  ])('%s', (_title, names) => check(names))
})

test('a local test follows the rules of the scheduler', () =>
  check(['trigger_rules', 'references', 'built_ins']))
