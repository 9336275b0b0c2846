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
async function deploy(name, deployment, body = {}) {
  site.scripts.set(name, script(name, deployment))
  const { id } = await site.call('POST', `dags/${name}/runs`, body)
  const run = await site.waitFor(id, 'succeeded')
  return { ...run, warnings: run.operators.flatMap(({ warnings = [] }) => warnings) }
}
const serving = async (name) => (await site.store.findModelRoute(name))?.primary.version
const rollBack = (name) => site.call('POST', `models/${name}/rollback?now=true`)

const promote = (name, version) => site.call('POST', `models/${name}/promote?now=true`, { version })
const listed = async (name) =>
  (await site.call('GET', 'attention')).items.filter(({ subject }) => subject === name)
const leak = { doubts: [{ code: 'leaking_feature', message: '' }] }
const useless = { code: 'no_better_than_baseline', message: '' }
const spoilt = { code: 'rows_in_doubt', message: 'the column "age" has become constant' }
/** What a worker has found for each version, given as a map from its number. */
const compared = (found) => ({
  comparisons: [...found].map(([version, findings]) => ({ version, findings, is_scored: true })),
})

test.each([
  ['another target', cost(10), cost(1, { target: 'bmi' }), 'predicts "bmi", but v1 predicts "cost"'],
  ['another task', cost(10), churn(0.9, { target: 'cost' }), 'is a classification, but v1 is a regression'],
  ['no target', cost(10), { task: 'clustering' }, 'is a clustering, but v1 is a regression'],
  ['another target than release 0.5', { params: { y_col: 'cost' } }, churn(0.9), '"churn"'],
  ['an imported other task', cost(10), { classes: [0, 1] }, 'is a classification'],
  ['another positive label', churn(0.9), churn(0.9, { positive: 'No' }), '"No", but v1 gives that of "Yes"'],
  ['other labels', churn(0.9), churn(0.9, { classes: [false, true] }), 'none of the labels'],
  ['no positive label', churn(0.9), churn(0.9, { classes: ['Maybe', 'No', 'Yes'] }), 'the predicted label'],
  ['a renamed input', takes({}), takes({ name: 'years' }), 'needs the input "years"'],
  ['an input of another type', takes({}), takes({ type: 'string' }), '"age" as another type'],
  ['a newly required input', takes({}), takes({ required: true }), 'requires "age"'],
  ['an input that takes no null any more', takes({}), takes({ nullable: false }), 'requires "age"'],
  [
    'lists in place of text',
    answers({ type: 'json' }),
    answers({ type: 'number', list: 2 }),
    'answers lists',
  ],
  ['text in place of lists', answers({ type: 'number', list: 2 }), answers({ type: 'json' }), 'JSON text in'],
  ['text in place of numbers', answers({ type: 'number' }), answers({ type: 'string' }), 'is a string, but'],
  [
    'another unit',
    cost(9, { metrics: { baseline_mae: 8_300 } }),
    cost(1, { metrics: { baseline_mae: 100 } }),
    'scale',
  ],
  ['a lower AUC', churn(0.9), churn(0.8), 'auc is 0.8, against 0.9.'],
  ['a higher error', cost(10), cost(15.12345), 'mae is 15.1, against 10.'],
  [
    'a loss on the same faulty split',
    cost(10, { is_optimistic: true }),
    cost(20, { is_optimistic: true }),
    'clearly worse',
  ],
  ['rows in doubt', cost(10), cost(5, compared([[1, [spoilt]]])), spoilt.message],
])('a version with %s is held until it is promoted, and only once', async (_case, first, second, text) => {
  const name = await aModel()
  expect((await deploy(name, first)).warnings).toEqual([])
  const { warnings, held_versions: held } = await deploy(name, second)
  expect(warnings).toMatchObject([{ message: expect.stringContaining(text) }])
  expect(warnings[0].message).toMatch(/^v2 is held: .*v1 keeps answering.*promote model-\d+ --version 2$/)
  expect([held[0].needs_consent, await serving(name)]).toEqual([true, 1])
  // A champion would keep the next training from serving, also after a repeated request.
  for (const _ of [1, 2]) expect((await promote(name, 2)).aliases).toEqual({ candidate: 2 })
  expect(await serving(name)).toBe(2)
  expect([(await deploy(name, second)).warnings, await serving(name)]).toEqual([[], 3])
})

test.each([
  ['noise', churn(0.9), churn(0.88)],
  ['a model of the prediction log', cost(10), cost(10, { target: 'label', has_logged_label: true })],
  ['a strong feature', cost(10), cost(5, { ...leak, comparisons: [{ version: 1, explains_leak: true }] })],
  ['a better model', cost(10), cost(5)],
  ['a harder week that a worker has compared', cost(10), cost(20, compared([[1, []]]))],
  [
    'a tiny loss on many rows',
    churn(0.9, { metrics: { auc: 0.9, rows: 1e8 } }),
    churn(0.9, { metrics: { auc: 0.895, rows: 1e8 } }),
  ],
  ['the cure of a leak', churn(1, leak), churn(0.8)],
  ['the cure of a split', cost(10, { is_optimistic: true }), cost(20)],
  ['a feature for a useless first version', { ...takes({}), doubts: [useless] }, takes({ name: 'years' })],
  ['a model of a rare event', churn(0.9), churn(0.9, { doubts: [{ ...useless, is_minor: true }] })],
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
])('%s serves without a warning', async (_case, first, second) => {
  const name = await aModel()
  await deploy(name, first)
  const run = await deploy(name, second)
  expect([run.warnings, run.held_versions, await serving(name)]).toEqual([[], undefined, 2])
})

test.each([
  [{ rows_hash: 'a' }, { rows_hash: 'a' }],
  [{ data_hash: 'a' }, { data_hash: 'a', rows_hash: 'b' }],
])('a version with the rows of the previous one is named, and serves', async (first, second) => {
  const name = await aModel()
  await deploy(name, cost(10, first))
  expect((await deploy(name, cost(10, second))).warnings).toEqual([
    { code: 'same_rows', message: 'v2 was trained on exactly the rows of v1' },
  ])
  expect(await serving(name)).toBe(2)
})

test.each([[leak], [{ doubts: [useless] }]])('only a first version serves with %j', async (doubts) => {
  const name = await aModel()
  for (const more of [doubts, {}, doubts]) await deploy(name, churn(0.9, more))
  expect(await serving(name)).toBe(2)
})

test('the promotion of a leak accepts its columns for later versions, and no others', async () => {
  const name = await aModel()
  const leakIn = (column) => churn(1, { doubts: [{ ...leak.doubts[0], columns: [column] }] })
  for (const _ of [1, 2]) await deploy(name, leakIn('yesterday'))
  await promote(name, 2)
  for (const column of ['yesterday', 'yesterday', 'outcome']) await deploy(name, leakIn(column))
  expect(await serving(name)).toBe(4)
})

test('a version that a predict worker cannot load is held, even as the first', async () => {
  const name = await aModel()
  const { warnings } = await deploy(name, cost(10, { load_error: 'cannot be loaded: no module torch' }))
  expect(warnings).toMatchObject([{ code: 'version_not_loaded', message: expect.stringContaining('torch') }])
  expect(await serving(name)).toBeUndefined()
})

test('a version that was promoted despite its hold lets a sound one in, and keeps a spoilt one out', async () => {
  const name = await aModel()
  const pins = []
  await deploy(name, takes({}))
  await deploy(name, { ...takes({ name: 'years' }), ...compared([[1, [spoilt]]]) })
  await promote(name, 2)
  await deploy(name, {
    ...takes({}),
    ...compared([
      [2, [spoilt]],
      [1, [spoilt]],
    ]),
  })
  expect(await serving(name)).toBe(2)

  const details = {
    rows: { algo_name: 'sql', params: { query: 'SELECT 1' } },
    fit: { algo_name: 'linear_regression', params: { target: 'cost' } },
    pack: { algo_name: 'deploy', params: { name } },
  }
  const dag = { operator_rels: { rows: ['fit'], fit: ['pack'] }, operator_details: details }
  await site.call('POST', 'dags', JSON.stringify({ name: 'sound', dag }))
  const pack = script(name, {
    ...takes({}),
    ...compared([
      [2, [spoilt]],
      [1, []],
    ]),
  })
  site.scripts.set('pack', (attempt) => (pins.push(...attempt.datasets.serving.versions), pack()))
  await site.waitFor((await site.call('POST', 'dags/sound/runs', {})).id, 'succeeded')
  expect([pins.map(({ version }) => version), await serving(name)]).toEqual([[2, 1], 4])
})

test('rows in doubt are held although another version has taken over during their run', async () => {
  const name = await aModel()
  for (const more of [{}, {}, compared([[1, [spoilt]]])]) await deploy(name, cost(10, more))
  expect(await serving(name)).toBe(2)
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
  await promote(model, 2)
  await site.restart()
  sent.clear()
  await site.call('POST', `runs/${id}/rerun`, { from: 'train' })
  await expect.poll(() => sent.get('train'), patience).toBe('No')
})

test.each(['candidate', 'champion'])('only its alias %s lifts the hold of a version', async (alias) => {
  const name = await aModel()
  await deploy(name, cost(10, { alias }))
  const run = await deploy(name, churn(0.9, { alias }))
  expect(run.held_versions).toEqual([expect.objectContaining({ version: 2, alias, needs_consent: true })])
  await site.call('PUT', `models/${name}/aliases/blue?now=true`, { version: 2 })
  expect(await serving(name)).toBe(1)
  await site.call('PUT', `models/${name}/aliases/${alias}?now=true`, { version: 2 })
  expect(await serving(name)).toBe(2)
  await deploy(name, churn(0.9, { alias }))
  expect(await serving(name)).toBe(3)
})

test('a candidate beside a champion keeps its alias, with a warning', async () => {
  const name = await aModel()
  await deploy(name, cost(10, { alias: 'champion' }))
  const run = await deploy(name, cost(20))
  expect(run.warnings).toMatchObject([{ message: expect.stringContaining('v2 should not be promoted') }])
  expect([run.held_versions, await serving(name), await listed(name)]).toEqual([undefined, 1, []])
  expect((await promote(name)).aliases).toEqual({ candidate: 2, champion: 2 })
})

test('a draft is held without a warning, and its promotion warns', async () => {
  const name = await aModel()
  await deploy(name, cost(10))
  const run = await deploy(name, churn(0.9), { draft: true })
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

test('a held version is notified once to the targets for failures, and listed until the matter is settled', async () => {
  const name = await aModel({ notify: { on_failure: 'on-call', on_doubt: 'on-call' } })
  await deploy(name, churn(0.9))
  site.scripts.set(name, script(name, churn(0.6)))
  const { run_id: runId } = await site.call('POST', `schedules/${name}/trigger`)
  await site.waitFor(runId, 'succeeded')
  await site.restart()
  expect(await listed(name)).toMatchObject([
    { kind: 'held_model', version: 2, run_id: runId, code: 'worse_than_serving' },
  ])
  expect((await site.store.listNotifications({ runId, limit: 10 })).items).toMatchObject([
    { target: 'on-call', run: { heldModel: name, operators: [{ code: 'worse_than_serving' }] } },
  ])
  await deploy(name, churn(0.9), { draft: true })
  expect(await listed(name)).toHaveLength(1)
  await deploy(name, churn(0.9))
  expect(await listed(name)).toEqual([])
  await deploy(name, churn(0.6))
  await promote(name, 5)
  expect(await listed(name)).toEqual([])
})

test('silence accepts one objection, and no other', async () => {
  const name = await aModel()
  await deploy(name, churn(0.9))
  await site.call(
    'POST',
    'dags',
    callerOf('quiet', { algo_name: 'sql', params: { query: 'SELECT 1' }, silence: ['worse_than_serving'] }),
  )
  for (const more of [{}, leak]) {
    site.scripts.set('call', script(name, churn(0.3, more)))
    await site.waitFor((await site.call('POST', 'dags/quiet/runs', {})).id, 'succeeded')
    expect(await serving(name)).toBe(2)
  }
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
  const steps = fc.array(fc.constantFrom('candidate', 'candidate', 'champion', 'held', 'back', 'back'), {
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
      } else if (action === 'held') {
        await deploy(name, churn(0.9, { alias: 'champion' }))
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
