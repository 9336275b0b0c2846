import { expect } from 'vitest'
import type { ApiClient } from '../../../support/api-client.ts'
import { until } from '../../../support/until.ts'
import { logOldModel, recordPredictions, replayPredictions } from '../../predictions.ts'
import { finish, get, post, put, rerun, upload, type Scenario } from '../scenario.ts'

/** The rarer label sorts first, so the two rules for the default positive label disagree. */
const table = [
  'size,colour,outcome',
  ...Array.from(
    { length: 200 },
    (_, n) => `${n % 37},${n % 5},${(n % 37) + (n % 11) > 32 ? 'churn' : 'stay'}`,
  ),
]
const rows = [0, 24, 28, 36].map((size) => ({ size, colour: size % 5 }))

const documentOf = (name: string, head: string): string => `
name: ${name}
${head}
dag:
  operator_list: [read, fit, deploy]
  operator_rels:
    read: [{ target: fit, source_index: 0, target_index: 0 }]
    fit: [{ target: deploy, source_index: 0, target_index: 0 }]
  operator_details:
    read: { algo_name: algo_local_read_file, params: { data_id: 12 } }
    fit: { algo_name: algo_local_model_2c_l, params: { y_col: outcome } }
    deploy: { algo_name: algo_local_model_deploy, params: { name: ${name} } }
`
const heads = { churn: '', 'churn-2027': 'edition: 2027' }

/** Workers for predictions may start later than the server. */
const predict = async (api: ApiClient, name: string, version: number) =>
  (await until(() => post(api, `models/${name}/predict?version=${version}`, { rows }))).predictions

/** The stored model, the stored model deployed again, and a new training of the stored DAG all answer alike. */
export const classifier: Scenario = {
  async leave({ api }) {
    await upload(api, 'id=12&name=customers', table)
    const models = {}
    for (const [name, head] of Object.entries(heads)) {
      const { id } = await finish(api, await api.submit(documentOf(name, head)))
      await finish(api, await post(api, `dags/${name}/runs`))
      models[name] = { id, answers: await predict(api, name, 1) }
    }
    return models
  },
  async check({ api }, models) {
    for (const [name, { id, answers }] of Object.entries(models)) {
      await rerun(api, id, { from: 'deploy' })
      await finish(api, await post(api, `dags/${name}/runs`))
      const expected = answers.map(({ predict_result, predict_probability }) => ({
        predict_result,
        predict_probability: expect.closeTo(predict_probability, 4),
      }))
      for (const version of [1, 3, 4])
        expect(await predict(api, name, version), `${name} v${version}`).toMatchObject(expected)
    }
  },
}

export const traffic: Scenario = {
  async leave({ api }) {
    await put(api, 'models/churn/aliases/champion', { version: 1 })
    await put(api, 'models/churn/traffic', { canary: { version: 2, percent: 10 } })
    return {}
  },
  async check({ api }) {
    expect(await get(api, 'models/churn/route')).toMatchObject({
      primary: { version: 1 },
      canary: { percent: 10 },
    })
  },
}

export const drift: Scenario = {
  async leave(old) {
    const schedule = { name: 'on-drift', when: { after: [{ drift: 'churn' }] }, target: { task: 'nothing' } }
    await post(old.api, 'schedules', schedule)
    await post(old.api, 'models/churn/predict?version=1', { rows: Array(1_000).fill(rows[0]) })
    await until(async () => expect(await old.sql('select from drift_episodes')).toHaveLength(1))
    return {}
  },
  async check({ api }) {
    expect((await get(api, 'models/churn/versions/1/drift')).scores).toBeGreaterThanOrEqual(1_000)
    expect((await get(api, 'schedules/on-drift/firings')).items).toHaveLength(1)
  },
}

const flower = JSON.stringify({ sepal_len: 5.1, sepal_width: 3.5, petal_len: 1.4, petal_width: 0.2 })

export const iris: Scenario = {
  async leave({ api }) {
    const { train_task_id: id } = await api.json('POST', '/api/train', '{"cluster_number":3}')
    await finish(api, { id })
    return { answer: await api.json('POST', '/api/predict', flower) }
  },
  async check({ api }, { answer }) {
    expect(await api.json('POST', '/api/predict', flower)).toEqual(answer)
  },
}

export const predictions: Scenario = {
  leave: async ({ api }) => ({ exchanges: await recordPredictions(api) }),
  async check({ api }, { exchanges }) {
    await replayPredictions(api, exchanges)
    await logOldModel(api)
  },
}
