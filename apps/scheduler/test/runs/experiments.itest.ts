import { mergeExperimentPages } from '@celeriac/client'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { startApi, type Harness } from '../api/api-harness.ts'
import { finishRun } from '../api/finish-run.ts'

let api: Harness
beforeAll(async () => {
  api = await startApi()
  await api.engine.start()
})
afterAll(() => api.close())

const get = async (path: string) => (await api.call('GET', `/api/v1${path}`)).body
const annotate = (id: string, body: object) =>
  api.call('PATCH', `/api/v1/runs/${id}/annotations`, {
    type: 'application/json',
    body: JSON.stringify(body),
  })
const idsAt = async (path: string): Promise<string[]> => (await get(path)).items.map(({ id }) => id)

async function submit(document: object, query = ''): Promise<string> {
  const options = { type: 'application/yaml', body: JSON.stringify(document) }
  const { body } = await api.call('POST', `/api/v1/runs?${query}`, options)
  await expect.poll(async () => (await get(`/runs/${body.id}`)).state).toBe('running')
  return body.id
}

const tasks = (name: string, rate = 1) => ({
  name,
  parameters: { depth: { type: 'integer', default: 3 } },
  dag: {
    operator_rels: { fit: ['score'] },
    operator_details: {
      fit: { task: 'fit', kwargs: { rate, depth: '${{ parameters.depth }}', seed: 0 } },
      score: { task: 'score', args: ['${{ operators.fit.rows }}', 'd${{ parameters.depth }}'] },
    },
  },
})

test('runs have columns for their metrics, their parameters, and the settings that differ', async () => {
  const first = await submit(tasks('tuned'))
  const second = await submit(tasks('tuned', 2), `draft=true&parameters={"depth":5}`)
  await api.engine.succeed(first, 0, { metrics: { rows: 8 } })
  await api.engine.succeed(first, 1, { metrics: { rows: 2, auc: 0.75 } })
  const page = await get('/experiments?dag_search=tuned')
  expect(page.metrics.map(({ key, better }) => [key, better])).toEqual([
    ['auc', 'higher'],
    ['fit.rows', null],
    ['score.rows', null],
  ])
  expect(
    page.items.map(({ id, is_draft, metrics, parameters }) => [id, is_draft, metrics, parameters]),
  ).toEqual([
    [second, true, {}, { depth: 5, 'fit.rate': 2 }],
    [first, undefined, { auc: 0.75, 'fit.rows': 8, 'score.rows': 2 }, { depth: 3, 'fit.rate': 1 }],
  ])
  const { next_cursor: cursor } = await get('/experiments?dag_search=tuned&limit=1')
  expect(await idsAt(`/experiments?dag_search=tuned&cursor=${cursor}`)).toEqual([first])
})

test('merged pages equal one large page, and scores name their positive label', async () => {
  for (const [rate, label] of ['good', 'bad'].entries()) {
    const id = await submit(tasks('paged', rate))
    await api.engine.succeed(id, 0, { metrics: { rows: 8, ...(rate === 0 && { f1: 1 }) } })
    await api.engine.succeed(id, 1, { metrics: { f1: 0.5, auc: 0.7 }, values: { positive_label: label } })
  }
  const path = '/experiments?dag_search=paged'
  const whole = await get(path)
  expect(whole.items.map((run) => run.positive_labels)).toEqual([
    { 'score.f1': 'bad' },
    { 'score.f1': 'good' },
  ])
  const first = await get(`${path}&mergeable=true&limit=1`)
  const merged = mergeExperimentPages([
    first,
    await get(`${path}&mergeable=true&cursor=${first.next_cursor}`),
  ])
  expect(merged.items).toEqual(whole.items)
  expect(merged.parameters).toMatchObject(whole.parameters)
  expect(new Set(merged.metrics)).toEqual(new Set(whole.metrics))
  expect(mergeExperimentPages([whole])).toEqual(whole)
})

test('an operator has the values of its run, and keeps references that have none yet', async () => {
  const id = await submit(tasks('resolved'))
  const argsOf = async () => (await get(`/runs/${id}/operators/score`)).resolved.args
  expect(await argsOf()).toEqual(['${{ operators.fit.rows }}', 'd3'])
  await api.engine.succeed(id, 0, { metrics: { rows: 8 } })
  expect(await argsOf()).toEqual([8, 'd3'])
})

test('a part of a name finds the runs of all such DAGs, and a whole name only its own', async () => {
  const [nightly, other] = [await submit(tasks('nightly')), await submit(tasks('nightly-eu'), 'draft=true')]
  expect(await idsAt('/runs?dag_search=NIGHT')).toEqual([other, nightly])
  expect(await idsAt('/runs?dag_search=nightly')).toEqual([nightly])
  expect(await idsAt('/runs?dag_search=%25')).toEqual([])
  const { next_cursor: cursor } = await get('/runs?dag_search=night&limit=1')
  expect(await idsAt(`/runs?dag_search=night&cursor=${cursor}`)).toEqual([nightly])
  for (const filter of ['dag', 'dag_search'])
    expect(await idsAt(`/runs?${filter}=nightly&submitted_by=nobody`)).toEqual([])
})

test('tags and a note are kept, filter the lists, and are audited', async () => {
  const id = await finishRun(api)
  await annotate(id, { add_tags: ['old', '基线', 'kept'], note: 'one\ntwo' })
  const { body } = await annotate(id, { add_tags: ['kept'], remove_tags: ['old'] })
  expect(body).toMatchObject({ tags: ['kept', '基线'], note: { text: 'one\ntwo' } })
  expect((await get('/experiments?tag=kept&tag=基线')).items).toMatchObject([
    { id, note: 'one\ntwo', models: [{ name: 'model', version: 1 }] },
  ])
  expect(await idsAt('/runs?tag=kept&tag=old')).toEqual([])
  expect((await annotate(id, { note: null })).body.note).toBeNull()
  await expect
    .poll(async () => (await get('/audit')).items[0])
    .toMatchObject({ action: 'run.annotate', target: id })
})

test('a change that would leave too many tags changes nothing', async () => {
  const id = await submit(tasks('crowded'))
  await annotate(id, { add_tags: Array.from({ length: 20 }, (_, index) => `t${index}`) })
  expect((await annotate(id, { add_tags: ['more'], note: 'lost' })).status).toBe(400)
  expect(await get(`/runs/${id}/annotations`)).toMatchObject({ tags: { length: 20 }, note: null })
})

test('retention deletes a run that has tags and a note', async () => {
  const id = await submit(tasks('expired'))
  for (const ordinal of [0, 1]) await api.engine.succeed(id, ordinal, { metrics: { rows: 1 } })
  await annotate(id, { add_tags: ['expired'], note: 'text' })
  await api.store.retireRuns({ finishedBefore: Date.now() + 60_000, after: null, maxRuns: 99, maxTasks: 999 })
  expect(await idsAt('/runs?tag=expired')).toEqual([])
  expect((await annotate(id, { note: 'again' })).status).toBe(404)
})
