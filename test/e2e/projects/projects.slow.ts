/** Folders as people keep them in git, applied to a real platform. */
import { load } from 'js-yaml'
import { execFile, execFileSync } from 'node:child_process'
import { readFileSync, rmSync } from 'node:fs'
import { createServer } from 'node:http'
import { join, relative } from 'node:path'
import { promisify } from 'node:util'
import { afterAll, beforeAll, expect, test } from 'vitest'
import {
  createFolder,
  pythonDag,
  writeFiles,
  yamlDag,
} from '../../../apps/cli/test/project/project-folders.ts'
import { finalStates } from '../../support/api-client.ts'
import { inProcessCli } from '../../support/in-process-cli.ts'
import { Platform } from '../../support/platform.ts'
import { root } from '../../support/processes.ts'
import { checkLayout, layouts } from './project-layouts.ts'

const asked: string[] = []
const jobs = createServer((request, answer) => {
  answer.end(JSON.stringify({ state: asked.push(request.url) < 2 ? 'running' : 'done' }))
})
let platform: Platform

beforeAll(async () => {
  await new Promise<void>((resolve) => jobs.listen(0, '127.0.0.1', resolve))
  platform = await Platform.create('embedded')
  Object.assign(platform.env, { CELERIAC_CONNECTION_JOBS: `http://127.0.0.1:${jobs.address().port}` })
  await platform.start({ concurrency: 2 })
})
afterAll(async () => {
  jobs.close()
  await platform?.destroy()
})

const cli = (...args: string[]) => inProcessCli(platform, ...args)
async function json(...args: string[]) {
  const { stdout, stderr } = await cli(...args, '--json')
  if (stdout === '') throw new Error(stderr)
  return JSON.parse(stdout)
}
async function apply(folder: string, ...flags: string[]) {
  const { dags, problems } = await json('apply', folder, ...flags)
  expect(problems).toEqual([])
  return Object.fromEntries(dags.map(({ name, change }) => [name, change]))
}
const listNames = async (search: string) =>
  (await json('dags', 'list', '--search', search)).items.map(({ name }) => name).toSorted()
const python = (cwd: string, ...args: string[]) =>
  promisify(execFile)(process.env['CELERIAC_PYTHON'] ?? join(root, '.venv/bin/python'), args, {
    cwd,
    env: { ...process.env, PYTHONPATH: join(root, 'packages/operators/src') },
  })

const trap = 'raise SystemExit("this file must not run")'
const repository = {
  'celeriac.project.yaml': 'name: shop\nexclude: [old/, "*.draft.yaml"]\nvariables: { country: NO }\n',
  '__init__.py': '',
  'a_caller.yml': yamlDag('caller', '{ run: eu }'),
  'dags/ab_test.py': pythonDag('first', 'import celeriac, local\nceleriac.mark = 1\nassert local.N == 1'),
  'dags/local.py': 'N = 1\n',
  'more/local.py': 'N = 2\n',
  'more/second.py': `import celeriac as c, local
assert local.N == 2 and not hasattr(c, "mark")
from dags.regions import made
COUNTRY = c.variable("country")
assert COUNTRY == "NO"
@c.operator
def count() -> c.Report:
    return {COUNTRY: local.N}
@c.dag
def second():
    """Counts."""
    for name in {"p", "q", "r", "s", "t"}:
        count(id=name)
`,
  'lib/factory.py':
    'from celeriac import dag, wait\ndef make(name):\n    @dag(name=name)\n    def flow():\n        wait.duration(0)\n    return flow\n',
  'dags/regions.py': 'from lib.factory import make\nfor region in ["eu", "us"]:\n    made = make(region)\n',
  'scripts/backfill.py': `from celeriac import Client\nfrom dags.regions import made\n${trap}\n`,
  'airflow/legacy.py': `from airflow.decorators import dag\n@dag\ndef x(): pass\n`,
  'dags/test_flows.py': `${pythonDag('fixture', trap)}def test_it(): pass\n`,
  'tests/data.yaml': yamlDag('fixture'),
  'env/pyvenv.cfg': '',
  'env/x.py': pythonDag('installed'),
  'old/x.yaml': yamlDag('old'),
  'dags/x.draft.yaml': yamlDag('draft'),
  'chart/job.yaml': 'apiVersion: v1\n{{- if .Values.on }}\n---\n',
  'settings.yaml': 'dag: caller\n',
}

test('only the DAGs of a repository are applied, and a Windows checkout elsewhere has the same hashes', async () => {
  const all = (change: string) =>
    Object.fromEntries(['caller', 'eu', 'first', 'second', 'us'].map((name) => [name, change]))
  const cwd = createFolder({ ...repository, '.gitignore': 'build/', 'build/x.yaml': yamlDag('built') })
  const git = (...args: string[]) =>
    execFileSync(
      'git',
      ['-c', 'user.name=ci', '-c', 'user.email=ci@example.org', '-c', 'commit.gpgsign=false', ...args],
      { cwd, encoding: 'utf8' },
    )
  for (const args of [
    ['init', '-q'],
    ['add', '.'],
    ['commit', '-qm', 'start'],
  ])
    git(...args)
  expect(await apply(cwd)).toEqual(all('new'))
  expect(await json('dags', 'show', 'second')).toMatchObject({
    description: 'Counts.',
    origin: { file: 'more/second.py', commit: git('rev-parse', 'HEAD').trim() },
  })
  const windows = Object.entries(repository).map(([path, text]) => [
    path,
    `\uFEFF${text.replaceAll('\n', '\r\n')}`,
  ])
  expect(await apply(createFolder(Object.fromEntries(windows)), '--prune')).toEqual(all('unchanged'))
  expect((await cli('dags', 'register', join(cwd, 'more/second.py'))).stdout).toContain('unchanged')
})

test('each broken file is reported with its line, and nothing changes', async () => {
  const folder = createFolder({
    'celeriac.project.yaml': 'name: broken\nvariables: { n: 1 }',
    'a.yaml': yamlDag(
      'broken-a',
      '\n      algo_name: sql\n      params:\n        query: |\n\n          SELECT a\n          FROM t1 WHERE WHERE',
    ),
    'b.yaml': yamlDag('broken-b', '{ algo_name: python, params: { file: step.py, inputs: [] } }'),
    'c.yaml': yamlDag('broken-c', '{ algo_name: execute_sql, params: { connection: x, file: load.sql } }'),
    'd.yaml': yamlDag('broken-c'),
    'exits.py': pythonDag('exits', 'import os; os._exit(0)'),
    'load.sql': 'DELETE FROM t;\nINSRT INTO t VALUES (1);',
    'loop.py':
      'from celeriac import *\nfor n in "12":\n    @dag(name=n)\n    def f():\n        wait.duration(n)\n',
    'step.py': '\n\ndef run(inputs, params) return 1',
    'syntax.py': pythonDag('syntax', 'x = = 1'),
    'travels.py':
      'from celeriac import *\n@operator\ndef op() -> None:\n    variable("n")\n@dag\ndef f(): op()\n',
  })
  for (const command of ['apply', 'validate']) {
    const { valid, problems } = await json(command, folder)
    expect([valid, ...problems.map(({ file, line }) => `${relative(folder, file)}:${line}`)]).toEqual([
      false,
      ...'a.yaml:11 b.yaml:5 d.yaml:1 exits.py:null load.sql:2 loop.py:3 step.py:3 syntax.py:2 travels.py:4'.split(
        ' ',
      ),
    ])
  }
  expect(await listNames('broken')).toEqual([])
  // Released commands accept such a file, and workers may have a newer Python.
  expect(await cli('dags', 'register', join(folder, 'b.yaml'))).toMatchObject({
    code: 0,
    stderr: expect.stringContaining('step.py:3'),
  })
  expect((await cli('validate', '--strict', join(folder, 'b.yaml'))).code).toBe(4)
})

test("a DAG's docstring is its description", async () => {
  await apply(createFolder({ 'noted.py': pythonDag('noted').replace('():', '():\n    "Notes."') }))
  expect(await json('dags', 'show', 'noted')).toMatchObject({ version: 1, description: 'Notes.' })
})

test('validate finds a broken caller without a server', async () => {
  const folder = createFolder({
    'a.yaml': yamlDag('a', '{ run: { dag: b, parameters: { day: 1 } } }'),
    'b.yaml': yamlDag('b', '{ run: elsewhere }'),
  })
  expect((await json('validate', folder)).problems).toMatchObject([{ code: 'unknown_parameter', line: 5 }])
  expect((await cli('dags', 'register', folder)).stderr).toContain('celeriac apply')
})

test.each(['plain', 'named'])('a %s folder prunes only what has really left it', async (kind) => {
  const own = kind === 'named' ? { 'dags/celeriac.project.yaml': 'name: pruned' } : {}
  const [a, b] = [`${kind}-a`, `${kind}-b`]
  const folder = join(
    createFolder({ ...own, 'dags/a.yaml': yamlDag(a), 'dags/sub/b.yaml': yamlDag(b) }),
    'dags',
  )
  await apply(folder)
  const others = [
    createFolder({ ...own, 'dags/notes.txt': '' }),
    createFolder({ ...own, 'dags/c.yaml': yamlDag('stranger') }),
  ]
  for (const wrong of [`${folder}s`, join(folder, 'sub'), ...others.map((each) => join(each, 'dags'))])
    await cli('apply', wrong, '--prune')
  for (const broken of [
    '',
    `name: ${a}\nda`,
    `<<<<<<< HEAD\n${yamlDag(a)}`,
    yamlDag(a).replace('dag:', 'dags:'),
  ])
    expect(await cli('apply', writeFiles(folder, { 'a.yaml': broken }), '--prune')).toMatchObject({
      code: 4,
      stdout: expect.stringContaining('a.yaml'),
    })
  rmSync(join(folder, 'a.yaml'))
  expect((await cli('apply', folder, '--prune', '--dry-run')).stdout).toBe(
    `- ${a} (a.yaml): archived, v1\nplan: 1 archived, 1 unchanged; nothing was changed\n`,
  )
  expect(await listNames(kind)).toEqual([a, b])
  await apply(folder, '--prune')
  expect(await listNames(kind)).toEqual([b])
})

test("one target's values do not reach the server of another", async () => {
  const project = `name: aimed\ntargets:\n  staging:\n  production: { server: '${platform.api.url}/' }`
  const folder = createFolder({ 'celeriac.project.yaml': project, 'a.yaml': yamlDag('aimed') })
  for (const args of [
    ['apply', folder],
    ['run', join(folder, 'a.yaml')],
    ['dags', 'register', join(folder, 'a.yaml')],
  ])
    expect((await cli(...args, '--target', 'staging')).stderr).toContain(
      'is the server of the target production',
    )
  expect(await apply(folder, '--target', 'production')).toEqual({ aimed: 'new' })
})

test('a new project passes the steps of its own workflow, and a later apply keeps a resume', async () => {
  const folder = createFolder()
  await json('init', 'project', folder)
  const workflow = load(readFileSync(join(folder, '.github/workflows/celeriac.yml'), 'utf8'))
  const runJob = async (job: string) => {
    for (const [program, ...args] of workflow.jobs[job].steps
      .filter(({ run }) => run)
      .map(({ run }) => run.split(' '))) {
      if (program === 'python') expect((await python(folder, ...args)).stdout).toContain('2 passed')
      else {
        const { code, stdout, stderr } = await cli(...args.map((word) => (word === '.' ? folder : word)))
        if (code !== 0) throw new Error(stdout + stderr)
      }
    }
  }
  const enabled = () =>
    Promise.all(
      ['orders', 'revenue'].map(
        async (name) => (await json('schedules', 'list')).items.find((each) => each.name === name).enabled,
      ),
    )
  await runJob('check')
  await runJob('staging')
  expect(await enabled()).toEqual([false, false])
  await json('schedules', 'enable', 'orders')
  writeFiles(folder, {
    'dags/orders.yaml': readFileSync(join(folder, 'dags/orders.yaml'), 'utf8').replace('0 2 *', '0 3 *'),
  })
  await runJob('staging')
  expect(await enabled()).toEqual([true, false])
  await expect(runJob('production')).rejects.toThrow('this server has the target staging')
  expect((await cli('run', join(folder, 'dags/orders.yaml'))).stderr).toContain(
    'has the values of development',
  )
  const register =
    'import celeriac, sys; celeriac.Client(sys.argv[1], token=sys.argv[2]).register("dags/orders.yaml")'
  await expect(python(folder, '-c', register, platform.api.url, platform.api.token)).rejects.toThrow(
    'has the values of development',
  )
  const forced = await cli('apply', folder, '--force', '--dry-run')
  expect(forced.stderr).toContain('--force overrides: this server has the target staging')
  const { id } = await json('dags', 'run', 'revenue')
  expect((await platform.api.waitFor(id, finalStates)).state).toBe('succeeded')
})

test('a test of a YAML DAG ends as its run does', async () => {
  const folder = createFolder({
    'steps/seen.py':
      'def run(inputs, params):\n    assert repr(params["seen"]) == "[\'20240228\', 1.0, \'NO\']", params\n    return inputs[0]\n',
    'dag.yaml': `
name: both
parameters: { region: NO, day: { type: date, default: 2024-03-02 } }
dag:
  operator_rels: { rows: [seen], seen: [kept] }
  operator_details:
    pause: { wait: 0s }
    rows: { algo_name: sql, params: { query: 'SELECT \${{ item }} AS n' }, for_each: [1, 2, 3], needs: pause }
    seen:
      algo_name: python
      params: { file: ./steps/seen.py, params: { seen: ['\${{ parameters.day.minus_3d.compact }}', 1.0, NO] } }
    kept: { algo_name: filter, params: { expression: n > 1 }, when: "region = 'NO' AND day(parameters.day.minus_2d) = 29" }
    never: { wait: 0, when: kept.rows > 2 }
    fails: { algo_name: python, params: { inputs: [], code: 'def run(inputs, params): 1 / 0' }, allow_failure: yes }
    last: { wait: 0, trigger_rule: finally }
`,
  })
  const { id } = await json('run', join(folder, 'dag.yaml'))
  const script =
    'import celeriac, json; print(json.dumps({k: v["state"] for k, v in celeriac.load_dag("dag.yaml").test().operators.items()}))'
  const tested = JSON.parse((await python(folder, '-c', script)).stdout.trim().split('\n').at(-1))
  const { operators } = await platform.api.waitFor(id, finalStates)
  expect(tested).toMatchObject({ kept: 'succeeded', never: 'skipped', fails: 'failed', last: 'succeeded' })
  expect(tested).toEqual(Object.fromEntries(operators.map((each) => [each.id, each.state])))
})

test('a follower waits for 06:00 of the day of its source, and then for an HTTP answer', async () => {
  const poll =
    "{ http: '/jobs/${{ run.due_date.minus_3d }}', connection: jobs, expect: { state: done }, every: 1s }"
  const follower = yamlDag(
    'follower',
    "{ wait: { until: '${{ run.due_date }} 06:00' } }",
    'schedule: { after: [{ dag: source, backfills: true }] }',
  )
  await apply(
    createFolder({
      'follower.yaml': `${follower}    b: { wait: ${poll}, depends_on: a }\n`,
      'source.yaml': yamlDag('source', undefined, 'schedule: { cron: daily, start_paused: true }'),
    }),
  )
  // To a follower, a run for an old due time counts as a backfill.
  await json('dags', 'run', 'source', '--due', '2024-03-02')
  await expect.poll(async () => (await json('runs', '--dag', 'follower')).items[0]?.state).toBe('succeeded')
  expect(asked).toEqual(['/jobs/2024-02-28', '/jobs/2024-02-28'])
})

test.each(layouts)('apply, run, Client and Dag.test send the same files of the $name layout', (layout) =>
  checkLayout(layout, platform),
)
