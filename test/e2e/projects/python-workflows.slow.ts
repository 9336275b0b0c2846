import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { afterAll, beforeAll, test } from 'vitest'
import { Platform } from '../../support/platform.ts'
import { root } from '../../support/processes.ts'

const python = process.env['CELERIAC_PYTHON'] ?? join(root, '.venv', 'bin', 'python')
let platform: Platform

beforeAll(async () => {
  platform = await Platform.create('embedded')
  platform.env['CELERIAC_READ_ROOTS'] = platform.scratchDir
  platform.env['CELERIAC_CONNECTION_ECHO'] = JSON.stringify({ command: ['/bin/echo'] })
  platform.env['CELERIAC_CONNECTION_SHOP'] = `sqlite:///${platform.scratchDir}/shop.db`
  await platform.start()
})
afterAll(() => platform?.destroy())

test.each([
  ['waits end, and values and date parts reach commands and Python steps', 'waits'],
  ['items keep their order, and large values arrive whole', 'items'],
  ["a failed item names the user's line, and a skip lets the run go on", 'failures'],
  ['waiting reports the approval of a child run, and a rejection fails both runs', 'approvals'],
  ['a run that times out says so, and still runs its finally step', 'timeouts'],
  ['numbers and keys stay as written in items, conditions, child runs, schedules and large values', 'forms'],
  ['a DAG starts after another one', 'events'],
  ['the server accepts HTTP calls and Celery tasks that read values', 'calls'],
])('%s', (_title, name) =>
  promisify(execFile)(python, [join(import.meta.dirname, 'python_workflows.py'), name], {
    cwd: platform.scratchDir,
    env: {
      ...process.env,
      PYTHONPATH: join(root, 'packages', 'operators', 'src'),
      CELERIAC_SERVER: platform.api.url,
      CELERIAC_API_TOKEN: platform.api.token,
    },
  }),
)
