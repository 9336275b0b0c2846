import { execFile } from 'node:child_process'
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { afterAll, beforeAll, expect, test } from 'vitest'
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

const runPython = (...args: readonly string[]) =>
  promisify(execFile)(python, args, {
    cwd: platform.scratchDir,
    env: {
      ...process.env,
      PYTHONPATH: join(root, 'packages', 'operators', 'src'),
      CELERIAC_SERVER: platform.api.url,
      CELERIAC_API_TOKEN: platform.api.token,
    },
  })

test('the code of the guide works as written', async () => {
  const page = await readFile(join(root, 'docs', 'guide', 'python.md'), 'utf8')
  const code = [...page.matchAll(/^```python\n([^]*?)^```$/gm)].map(([, block]) => block).join('\n')
  const file = join(platform.scratchDir, 'guide.py')
  await writeFile(file, code)
  const { stdout, stderr } = await runPython(file)
  expect(stdout).toMatch(
    /^0\.9\d+\n\d+\n\{'result': \[2, 3\]\} 2\nbroken Traceback[^]*guide\.py", line \d+, in broken/,
  )
  expect(stderr).toContain('diagnosis succeeded')
  expect(stderr).not.toMatch(/celeriac: ok|could not be checked/)
})

test.each([
  ['waits end, and values and date parts reach commands and Python steps', 'waits'],
  ['items keep their order, and large values arrive whole', 'items'],
  ["a failed item names the user's line, and a skip lets the run go on", 'failures'],
  ['waiting reports the approval of a child run, and a rejection fails both runs', 'approvals'],
  ['a run that times out says so, and still runs its finally step', 'timeouts'],
  ['numbers and keys stay as written in items, conditions, child runs, schedules and large values', 'forms'],
  ['a DAG starts after another one', 'events'],
  ['the server accepts HTTP calls and Celery tasks that read values', 'calls'],
])('%s', (_title, name) => runPython(join(import.meta.dirname, 'python_workflows.py'), name))
