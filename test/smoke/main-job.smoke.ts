/** The main job as a user does it, with the built command. The tests of each platform build on each other. */
import { creditDocument } from '@celeriac/testkit'
import { execFile } from 'node:child_process'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { finalStates } from '../support/api-client.ts'
import { readCredit } from '../support/credit-data.ts'
import { scikitLearn, tableOf } from '../support/credit-evaluation.ts'
import { Platform } from '../support/platform.ts'
import { runCommand } from '../support/processes.ts'

const tasks = join(import.meta.dirname, 'tasks.mjs')

const withPython = `
name: late-payers
dag:
  operator_rels: { read: [usage], usage: [train, score], train: [score, deploy] }
  operator_details:
    read: { algo_name: read_file, params: { dataset: 40 } }
    usage:
      algo_name: python
      params:
        row_wise: true
        code: |
          def run(inputs, params):
              return inputs[0].assign(usage=inputs[0].BILL_AMT1 / inputs[0].LIMIT_BAL)
    train: { algo_name: logistic_regression, params: { target: next_month, features: [usage, PAY_0] } }
    score: { algo_name: predict }
    deploy: { algo_name: deploy, params: { name: late-payers } }
`

const failingOnce = (last) => `
name: failing-once
dag:
  operator_rels: { first: [flaky], flaky: [last] }
  operator_details:
    first: { algo_name: pass_through }
    flaky: { algo_name: test_fail, params: { message: on purpose, fail_attempts: 1 } }
    last: ${last}
`

/** Runs a command that must succeed, and returns its JSON. */
async function celeriac(platform, ...args) {
  const { code, stdout, stderr } = await platform.cli(...args, '--json')
  expect(code, stderr).toBe(0)
  return JSON.parse(stdout)
}

/** Returns the finished run, with its operators by id. */
async function waitForRun(platform, id) {
  const run = await platform.api.waitFor(id, finalStates)
  return { ...run, byId: Object.fromEntries(run.operators.map((operator) => [operator.id, operator])) }
}

async function runDocument(platform, document) {
  const file = join(platform.scratchDir, 'dag.yaml')
  await writeFile(file, document)
  return waitForRun(platform, (await celeriac(platform, 'run', file)).id)
}

/** Returns the last operator, which runs only after the rerun. */
async function failAndRerun(platform, last) {
  const failed = await runDocument(platform, failingOnce(last))
  expect(failed).toMatchObject({
    state: 'failed',
    byId: {
      flaky: { error: { message: expect.stringContaining('on purpose') } },
      last: { state: 'upstream_failed' },
    },
  })
  await celeriac(platform, 'rerun', failed.id)
  const { operators } = await platform.api.waitFor(failed.id, ['succeeded'])
  expect(Object.fromEntries(operators.map(({ id, attempt }) => [id, attempt]))).toEqual({
    first: 1,
    flaky: 2,
    last: 1,
  })
  return operators.find(({ id }) => id === 'last')
}

describe('on the embedded platform', () => {
  let platform
  beforeAll(async () => {
    platform = await Platform.create('embedded', { isNew: true })
    await platform.start()
  })
  afterAll(() => platform?.destroy())

  test('the credit DAG runs verbatim on an upload, and its evaluation is that of scikit-learn', async () => {
    const file = join(platform.scratchDir, 'credit.csv')
    await writeFile(file, await readCredit(2_000))
    const rename = ['--rename', 'default.payment.next.month:next_month']
    await celeriac(platform, 'datasets', 'add', file, '--id', '40', ...rename)
    const { state, operators } = await runDocument(platform, creditDocument())
    expect(state, JSON.stringify(operators.map(({ error }) => error))).toBe('succeeded')
    const [split, evaluation] = ['algo_local_split_data', 'algo_local_model_2c_eval'].map((name) =>
      operators.find(({ algo_name }) => algo_name === name),
    )
    expect([split.outputs['0'].rows, split.outputs['1'].rows]).toEqual([1_600, 400])
    const expected = await scikitLearn(tableOf(split, '0'), tableOf(split, '1'), 'lr')
    for (const key of ['auc', 'ks', 'accuracy', 'log_loss'])
      expect(evaluation.metrics[key], key).toBeCloseTo(expected[key], 9)
  })

  test('a model behind a Python operator answers as it scored in its run, also after a restart', async () => {
    const run = await runDocument(platform, withPython)
    expect(run.state, JSON.stringify(run.operators.map(({ error }) => error))).toBe('succeeded')
    const page = await celeriac(platform, 'outputs', 'rows', run.id, 'score', '--limit', '1')
    const scored = Object.fromEntries(page.columns.map((name, index) => [name, page.rows[0][index]]))
    const { BILL_AMT1, LIMIT_BAL, PAY_0 } = scored
    const row = JSON.stringify({ BILL_AMT1, LIMIT_BAL, PAY_0 })
    const predict = () => celeriac(platform, 'predict', 'late-payers', '--row', row, '--timeout', '60')
    const answer = { predictions: [{ predict_probability: expect.closeTo(scored.predict_probability, 9) }] }
    expect(await predict()).toMatchObject(answer)
    await platform.schedulers[0].process.stop()
    await platform.start()
    expect(await predict()).toMatchObject(answer)
  })

  test('a failed run is completed by a rerun', async () => {
    expect((await failAndRerun(platform, '{ algo_name: pass_through }')).state).toBe('succeeded')
  })
})

test('a plain task runs without a server, in the test kit', async () => {
  const program = `import { createTestQueue } from 'celeriac/testing'
    import { add, app } from './tasks.mjs'
    const queue = await createTestQueue(app)
    const result = await add.delay(2, 3)
    await queue.drain()
    console.log(JSON.stringify(await result.get()))
    await queue.stop()`
  const args = ['--input-type=module', '--eval', program]
  expect((await promisify(execFile)(process.execPath, args, { cwd: import.meta.dirname })).stdout).toBe('5\n')
})

describe('with RabbitMQ, PostgreSQL, a scheduler and a worker', () => {
  let platform
  beforeAll(async () => {
    platform = await Platform.create('distributed')
    const queues = ['celery', 'celeriac.local'].map((name) => `${platform.name}.${name}`)
    await Promise.all([
      platform.startScheduler(),
      platform.startWorker(2, ['--import', tasks, '-Q', queues.join(',')]),
    ])
  })
  afterAll(() => platform?.destroy())

  test('a failed run is completed by a rerun, which ends with a plain task', async () => {
    expect((await failAndRerun(platform, '{ task: add, args: [2, 3] }')).returned.value).toBe(5)
  })

  test('a called task returns its result', async () => {
    const args = ['call', 'add', '[20, 22]', '--wait', '--result-backend', 'rpc://']
    expect(await runCommand(args, platform.env)).toMatchObject({ code: 0, stdout: '42\n' })
  })
})
