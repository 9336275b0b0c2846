/** The serving model does not change by accident, and a rollback returns to the version that served before. */
import { readPositiveLabel } from '@celeriac/core'
import { succeeded } from '@celeriac/testkit'
import fc from 'fast-check'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { callerOf, documentOf, Installation, patience } from './installation.ts'

const site = new Installation()
beforeAll(() => site.startOnPostgres())
afterAll(() => site.stop())

const churn = (auc, more = {}) => ({
  target: 'churn',
  task: 'binary_classification',
  classes: ['No', 'Yes'],
  metrics: { auc, rows: 1_000, positives: 300 },
  ...more,
})
const cost = (mae, more = {}) => ({
  target: 'cost',
  task: 'regression',
  metrics: { mae, rows: 400 },
  ...more,
})
const takes = (rules) =>
  cost(10, {
    signature: { inputs: [{ name: 'age', type: 'number', nullable: true, ...rules }], outputs: [] },
  })
const answers = (output) => ({ signature: { inputs: [], outputs: [{ name: 'predict_result', ...output }] } })
const script = (name, deployment) => () => ({
  status: 'succeeded',
  result: {
    outputs: {},
    metrics: {},
    compat: [],
    deployment: { name, alias: 'candidate', model_uri: 'file:///model', ...deployment },
  },
})
let models = 0
async function aModel(top = {}) {
  const name = `model-${++models}`
  await site.call('POST', 'dags', documentOf(name, top))
  return name
}
async function deploy(name, deployment, { asks = false, body = {} } = {}) {
  site.scripts.set(name, script(name, deployment))
  const headers = asks ? { 'x-celeriac-ask-first': '1' } : {}
  const { id } = await site.call('POST', `dags/${name}/runs`, body, undefined, headers)
  const run = await site.waitFor(id, 'succeeded')
  return { ...run, warnings: run.operators.flatMap(({ warnings = [] }) => warnings) }
}
const serving = async (name) => (await site.store.findModelRoute(name))?.primary.version
const rollBack = (name) => site.call('POST', `models/${name}/rollback?now=true`)

test.each([
  [
    'another target',
    cost(10),
    cost(1, { target: 'bmi' }),
    'target_changed',
    'predicts "bmi", but v1 predicts "cost"',
  ],
  [
    'another task',
    cost(10),
    churn(0.9, { target: 'cost' }),
    'target_changed',
    'is a classification, but v1 is a regression',
  ],
  [
    'no target',
    cost(10),
    { task: 'clustering' },
    'target_changed',
    'is a clustering, but v1 is a regression',
  ],
  ['a version of release 0.5', { params: { y_col: 'cost' } }, churn(0.9), 'target_changed', '"churn"'],
  ['an import of another task', cost(10), { classes: [0, 1] }, 'target_changed', 'is a classification'],
  [
    'another unit',
    cost(9, { metrics: { baseline_mae: 8_300 } }),
    cost(1, { metrics: { baseline_mae: 100 } }),
    'target_changed',
    'scale',
  ],
  ['a lower AUC', churn(0.9), churn(0.8), 'worse_than_serving', 'auc is 0.8, against 0.9.'],
  ['a higher error', cost(10), cost(15.12345), 'worse_than_serving', 'mae is 15.1, against 10.'],
  [
    'the same rows',
    cost(10, { rows_hash: 'a' }),
    cost(10, { rows_hash: 'a' }),
    'same_rows',
    'exactly the rows of v1',
  ],
  [
    'a loss on the same faulty split',
    cost(10, { is_optimistic: true }),
    cost(20, { is_optimistic: true }),
    'worse_than_serving',
    'clearly worse',
  ],
  [
    'the rows of release 0.5',
    cost(10, { data_hash: 'a' }),
    cost(10, { data_hash: 'a', rows_hash: 'b' }),
    'same_rows',
    'v1',
  ],
])('%s is named', async (_case, first, second, code, text) => {
  const name = await aModel()
  expect((await deploy(name, first)).warnings).toEqual([])
  const { warnings } = await deploy(name, second)
  expect(warnings).toEqual([{ code, message: expect.stringContaining(text) }])
  expect(warnings[0].message.includes(`celeriac models rollback ${name}`)).toBe(code !== 'same_rows')
  expect(await serving(name)).toBe(2)
})

test.each([
  ['noise', churn(0.9), churn(0.88)],
  ['a better model', cost(10), cost(5)],
  [
    'a tiny loss on many rows',
    churn(0.9, { metrics: { auc: 0.9, rows: 1e8 } }),
    churn(0.9, { metrics: { auc: 0.895, rows: 1e8 } }),
  ],
  ['the cure of a leak', churn(1, { doubts: [{ code: 'leaking_feature', message: '' }] }), churn(0.8)],
  ['the cure of a split', cost(10, { is_optimistic: true }), cost(20)],
  ['a candidate beside a champion', cost(10, { alias: 'champion' }), churn(0.9)],
  [
    'a new label',
    churn(0.9),
    churn(0.9, { task: 'multiclass_classification', classes: ['Maybe', 'No', 'Yes'], positive: 'Yes' }),
  ],
  ['an input that was required before', takes({ required: true }), takes({ nullable: false })],
  ['an input that becomes optional', takes({ required: true }), takes({})],
  ['lists of another length', answers({ type: 'number', list: 2 }), answers({ type: 'number', list: 3 })],
  [
    'odd metrics',
    churn(85, { metrics: { auc: 85, rows: 0 } }),
    churn(0, { classes: 7, metrics: { auc: 'x', rows: -1 } }),
  ],
])('%s gets no warning', async (_case, first, second) => {
  const name = await aModel()
  await deploy(name, first)
  const run = await deploy(name, second, { asks: true })
  expect([run.warnings, run.held_versions]).toEqual([[], undefined])
})

test.each([
  ['another positive label', churn(0.9), churn(0.9, { positive: 'No' }), '"No", but v1 gives that of "Yes"'],
  ['other labels', churn(0.9), churn(0.9, { classes: [false, true] }), 'none of the labels'],
  ['no positive label', churn(0.9), churn(0.9, { classes: ['Maybe', 'No', 'Yes'] }), 'the predicted label'],
  ['a newly required input', takes({}), takes({ required: true }), 'requires "age"'],
  ['an input that takes no null any more', takes({}), takes({ nullable: false }), 'requires "age"'],
  [
    'lists in place of text',
    answers({ type: 'json' }),
    answers({ type: 'number', list: 2 }),
    'answers lists',
  ],
  ['text in place of lists', answers({ type: 'number', list: 2 }), answers({ type: 'json' }), 'JSON text in'],
])('a version with %s is held until somebody agrees, and only once', async (_case, first, second, text) => {
  const name = await aModel()
  await deploy(name, first)
  const { warnings, held_versions: held } = await deploy(name, second)
  expect(warnings).toEqual([{ code: 'target_changed', message: expect.stringContaining(text) }])
  expect(warnings[0].message).toContain(`celeriac models alias set ${name} candidate 2`)
  expect([held[0].needs_consent, await serving(name)]).toEqual([true, 1])
  await site.call('PUT', `models/${name}/aliases/candidate?now=true`, { version: 2 })
  expect([(await deploy(name, second)).warnings, await serving(name)]).toEqual([[], 3])
})

test.each([
  [{ positive: 'No', positive_label: 'Yes' }, 'No'],
  [{ positive: null }, null],
  [{}, 'Yes'],
  [{ positive_label: 'No' }, 'No'],
  [{ positive_label: 'No', params: { pre_value: null } }, 'Yes'],
  [{ positive_label: 'No', params: { pre_value: null, rare_positive: true } }, 'No'],
  [{ positive_label: 'Yes', params: { pre_value: 'No' } }, 'No'],
  [{ classes: [false, true], params: { pre_value: 0 } }, 'false'],
  [{ classes: [0, 1], params: { pre_value: 0 } }, '0'],
  [{ classes: [0, 1, 2], params: null }, null],
  [{ classes: null }, null],
])('the store and the scheduler read the positive label of %j as %j', async (facts, label) => {
  const deployment = churn(0.9, facts)
  const [row] = await site.sql('select read_positive_label($1::jsonb) as label', [JSON.stringify(deployment)])
  expect([row.label, readPositiveLabel(deployment)]).toEqual([label, label])
})

test("a run keeps the label that served when it was created, in a rerun too, and a trainer's own label wins", async () => {
  const name = 'pinned'
  const trainer = (params) => ({ algo_name: 'naive_bayes', params: { target: 'churn', ...params } })
  const details = {
    rows: { algo_name: 'sql', params: { query: 'SELECT 1' } },
    train: trainer({ rare_positive: false }),
    rival: trainer({}),
    named: trainer({ positive: 'Yes' }),
    other: trainer({ target: 'paid' }),
    ship: { algo_name: 'deploy', params: { name: '${{ parameters.model }}' } },
  }
  const trainers = ['train', 'rival', 'named', 'other']
  const dag = { operator_rels: { rows: trainers, train: ['ship'] }, operator_details: details }
  await site.call('POST', 'dags', JSON.stringify({ name, parameters: { model: { type: 'string' } }, dag }))
  const sent = new Map()
  for (const id of trainers)
    site.scripts.set(id, (attempt) => (sent.set(id, attempt.params.pre_value ?? null), succeeded(attempt)))
  const model = await aModel()
  await deploy(model, churn(0.9, { positive: 'No' }))
  const { id } = await site.call('POST', `dags/${name}/runs`, { parameters: { model } })
  await site.waitFor(id, 'succeeded')
  expect(Object.fromEntries(sent)).toEqual({ train: 'No', rival: 'No', named: 'Yes', other: null })

  await deploy(model, churn(0.9, { positive: 'Yes' }))
  await site.call('POST', `models/${model}/promote?now=true`, { version: 2 })
  await site.restart()
  sent.clear()
  await site.call('POST', `runs/${id}/rerun`, { from: 'train' })
  await expect.poll(() => sent.get('train'), patience).toBe('No')
})

test.each(['candidate', 'champion'])('a caller who asks first decides about the %s', async (alias) => {
  const name = await aModel()
  await deploy(name, cost(10, { alias }))
  const run = await deploy(name, churn(0.9, { alias }), { asks: true })
  expect(run.held_versions).toEqual([expect.objectContaining({ version: 2, alias, needs_consent: true })])
  expect(run.warnings[0].message).not.toContain('rollback')
  expect(await serving(name)).toBe(1)
  await site.call('PUT', `models/${name}/aliases/blue?now=true`, { version: 2 })
  expect(await serving(name)).toBe(1)
  await site.call('PUT', `models/${name}/aliases/${alias}?now=true`, { version: 2 })
  expect(await serving(name)).toBe(2)
  await deploy(name, churn(0.9, { alias }), { asks: true })
  expect(await serving(name)).toBe(3)
})

test('a draft is held without a question, and its promotion warns', async () => {
  const name = await aModel()
  await deploy(name, cost(10))
  const run = await deploy(name, churn(0.9), { asks: true, body: { draft: true } })
  expect([run.warnings, run.held_versions[0].needs_consent]).toEqual([[], undefined])
  const { against_serving: finding } = await site.call('GET', `models/${name}/versions/2`)
  expect(finding).toMatchObject({ code: 'target_changed' })
  const canary = { version: 2, percent: 10 }
  expect((await site.call('PUT', `models/${name}/traffic?now=true`, { canary })).warnings).toContainEqual(
    `${finding.message}; to end its share: celeriac models traffic ${name} --none`,
  )
  const { warnings } = await site.call('POST', `models/${name}/promote?now=true`, { version: 2 })
  expect(warnings).toContainEqual(`${finding.message}; to go back: celeriac models rollback ${name}`)
  await rollBack(name)
  expect(await serving(name)).toBe(1)
})

test('a scheduled run that replaces the model by a worse one needs attention, unless it is silenced', async () => {
  const name = await aModel()
  await deploy(name, churn(0.9))
  site.scripts.set(name, script(name, churn(0.6)))
  await site.waitFor((await site.call('POST', `schedules/${name}/trigger`)).run_id, 'succeeded')
  await expect
    .poll(async () => (await site.call('GET', 'attention')).items, patience)
    .toMatchObject([{ kind: 'doubtful_runs', subject: name, code: 'worse_than_serving' }])
  await site.call(
    'POST',
    'dags',
    callerOf('quiet', { algo_name: 'sql', params: { query: 'SELECT 1' }, silence: ['worse_than_serving'] }),
  )
  site.scripts.set('call', script(name, churn(0.3)))
  const { id } = await site.call('POST', 'dags/quiet/runs', {}, undefined, { 'x-celeriac-ask-first': '1' })
  expect((await site.waitFor(id, 'succeeded')).operators[0].warnings).toBeUndefined()
  expect(await serving(name)).toBe(3)
})

test('without a champion, a rollback leaves neither the canary nor a champion in the way', async () => {
  const name = await aModel()
  for (const _ of [1, 2]) await deploy(name, churn(0.9))
  await site.call('PUT', `models/${name}/traffic?now=true`, { canary: { version: 2, percent: 10 } })
  const third = await deploy(name, churn(0.9))
  expect((await site.call('GET', `models/${name}/route`)).rollback_version).toBe(1)
  expect(await rollBack(name)).toMatchObject({ canary: null, aliases: { candidate: 1 } })
  expect(await serving(name)).toBe(1)
  expect((await site.call('GET', `runs/${third.id}`)).held_versions).toBeUndefined()
  await expect(rollBack(name)).rejects.toThrow(/promote .* --version/)
  await deploy(name, churn(0.9))
  expect(await serving(name)).toBe(4)
})

test('in any order of trainings and rollbacks, the versions that served form a stack', async () => {
  const steps = fc.array(fc.constantFrom('candidate', 'candidate', 'champion', 'declined', 'back', 'back'), {
    minLength: 8,
    maxLength: 8,
  })
  for (const actions of fc.sample(steps, { seed: 96, numRuns: 6 })) {
    const name = await aModel()
    await deploy(name, cost(10))
    const served = [1]
    let [latest, hasChampion] = [1, false]
    for (const action of actions) {
      if (action === 'back') {
        if (served.length === 1) await expect(rollBack(name)).rejects.toThrow('CONFLICT_MODEL_NO_PREVIOUS')
        else await rollBack(name).then(() => served.pop())
      } else if (action === 'declined') {
        await deploy(name, churn(0.9, { alias: 'champion' }), { asks: true })
        latest++
      } else {
        await deploy(name, cost(10, { alias: action }))
        latest++
        if (action === 'champion' || !hasChampion) served.push(latest)
        hasChampion ||= action === 'champion'
      }
      expect(await serving(name), actions.join()).toBe(served.at(-1))
    }
  }
})
