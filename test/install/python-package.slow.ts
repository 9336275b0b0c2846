import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { cp, readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest'
import { finalStates } from '../support/api-client.ts'
import { Platform } from '../support/platform.ts'
import { root } from '../support/processes.ts'
import { Projects } from './project.ts'

const operators = join(root, 'packages', 'operators')
let projects: Projects
/** Programs of an environment that has our Python package, from a git URL, and what it brings along. */
let bin: string

const pip = (...args: readonly string[]) =>
  projects.run(projects.directory, join(bin, 'python'), ['-m', 'pip', '--disable-pip-version-check', ...args])

beforeAll(async () => {
  projects = await Projects.create()
  bin = join(projects.directory, 'venv', 'bin')
  await projects.run(projects.directory, process.env['CELERIAC_PYTHON'] ?? 'python3', ['-m', 'venv', 'venv'])
  await pip('install', '--no-compile', `git+file://${root}#subdirectory=packages/operators`)
}, 900_000)

afterAll(() => projects.remove())

const pipeline = `
name: from-pip
dag:
  operator_list: [read, split]
  operator_rels: { read: [{ target: split, source_index: 0, target_index: 0 }] }
  operator_details:
    read: { algo_name: algo_local_read_file, params: { data_id: 5 } }
    split: { algo_name: algo_local_split_data, params: { split_type: 1, ext1: 0.5 } }
`

test('a stock Celery worker needs nothing but the package to run operators', async () => {
  const platform = await Platform.create('distributed')
  onTestFinished(() => platform.destroy())
  await platform.start({ schedulers: 1, workers: 0 })
  const queue = platform.topology.executorQueue('local')
  const command = ['-A', 'celeriac.celery_app', 'worker', '-Q', queue, '-c', '1', '--loglevel=INFO']
  const worker = spawn(join(bin, 'celery'), command, {
    cwd: projects.directory,
    env: { ...projects.environment, ...platform.env },
    stdio: ['ignore', 'pipe', 'pipe'],
  })
  const exited = once(worker, 'exit')
  let output = ''
  for (const stream of [worker.stdout, worker.stderr])
    stream.setEncoding('utf8').on('data', (text: string) => (output += text))
  try {
    await vi.waitFor(() => expect(output).toContain('ready.'), { timeout: 180_000, interval: 200 })
    await platform.api.json('POST', '/api/v1/datasets?id=5&name=numbers', 'a\n1\n2\n3\n4\n', 'text/csv')
    const { id } = await platform.api.submit(pipeline)
    expect((await platform.api.waitFor(id, finalStates)).state, output).toBe('succeeded')
  } finally {
    worker.kill('SIGTERM')
    await exited
  }
})

test('a wheel has every module and manifest', async () => {
  // Building leaves folders beside the sources.
  const copy = join(projects.directory, 'operators')
  await cp(operators, copy, { recursive: true })
  await pip('wheel', '--no-deps', '--wheel-dir', 'wheels', copy)
  const [wheel = ''] = await readdir(join(projects.directory, 'wheels'))
  expect(wheel).toMatch(/^celeriac-[\d.]+-py3-none-any\.whl$/)
  const target = join(projects.directory, 'unpacked')
  await pip('install', '--no-deps', '--no-compile', '--target', target, join('wheels', wheel))
  const filesOf = async (directory: string): Promise<string[]> =>
    (await readdir(directory, { recursive: true }))
      .filter((name) => /\.(pyi?|json|typed)$/.test(name))
      .toSorted()
  expect(await filesOf(join(target, 'celeriac'))).toEqual(await filesOf(join(operators, 'src', 'celeriac')))
})
