import { deepStrictEqual } from 'node:assert/strict'
import { expect } from 'vitest'
import type { ApiClient } from '../../../support/api-client.ts'
import { until } from '../../../support/until.ts'
import { finish, get, patch, post, postDocument, put, type Scenario } from '../scenario.ts'

const child = `
name: upgrade-child
schedule: { after: [{ dataset: 7 }] }
dag:
  operator_details:
    ask: { wait: { approval: { message: 'Go on?' } } }
`

const parent = `
name: upgrade-parent
pool: research
timeout: 1d
dag:
  operator_rels: { read: [keep, scale], scale: [describe] }
  operator_details:
    read: { algo_name: read_file, params: { data_id: 7 }, cache: true }
    keep: { algo_name: write_dataset, params: { id: 8, name: written } }
    scale: { algo_name: standardize }
    describe: { algo_name: describe }
    each: { algo_name: algo_local_test_sleep, params: { seconds: 0 }, for_each: [1, 2] }
    child: { run: upgrade-child }
    last: { algo_name: algo_local_test_sleep, params: { seconds: 0, lines: '\${{ operators.read.rows }}' }, depends_on: child }
`

const frames = `
name: upgrade-frames
dag:
  operator_rels: { make: [show] }
  operator_details:
    make:
      algo_name: python
      params:
        code: |
          import pandas as pd
          def run(inputs, params):
              columns = {"stock": pd.array([1, None]), "grade": pd.Categorical(["b", "a"])}
              return pd.DataFrame(columns, index=["x", "y"])
    ask: { wait: { approval: { message: 'Go on?' } }, depends_on: make }
    show:
      algo_name: python
      depends_on: ask
      params:
        outputs: []
        code: 'def run(inputs, params, ctx): ctx.value("seen", inputs[0].to_csv().split())'
`

async function untilAsked(api: ApiClient, id: string): Promise<void> {
  await until(async () =>
    expect((await get(api, 'approvals')).items.map((item) => item.run_id)).toContain(id),
  )
}

/** Lets a Python operator read the table that another one wrote before the approval. */
async function showFrame(api: ApiClient, id: string): Promise<string[]> {
  await post(api, `runs/${id}/operators/ask/approve`)
  await finish(api, { id })
  return (await get(api, `runs/${id}/operators/show`)).values.seen
}

/** An annotated run whose child waits for approval, beside items, a view, a written data set, a pool and an event schedule. */
export const waitingRun: Scenario = {
  async leave({ api }) {
    await patch(api, 'pools/research', { weight: 2 })
    await postDocument(api, 'dags', child)
    const { id } = await api.submit(parent)
    await patch(api, `runs/${id}/annotations`, { add_tags: ['baseline'], note: 'Keep it.' })
    const childId = await until(async () => {
      const open = (await api.run(id)).operators.filter(({ state }) => state !== 'succeeded')
      deepStrictEqual(
        open.map((operator) => operator.id),
        ['child', 'last'],
        JSON.stringify(open),
      )
      return (await get(api, 'runs?dag=upgrade-child')).items[0].id
    })
    const [shown, waiting] = [await api.submit(frames), await api.submit(frames)]
    for (const each of [childId, shown.id, waiting.id]) await untilAsked(api, each)
    return { id, childId, frameId: waiting.id, frame: await showFrame(api, shown.id) }
  },
  async check({ api }, { id, childId, frameId, frame }) {
    const { rows } = await get(api, `runs/${id}/operators/scale/outputs/0/rows?limit=3`)
    deepStrictEqual(rows.length, 3)
    const findItem = async () => (await get(api, 'attention')).items.find((item) => item.run_id === childId)
    await put(api, `attention/${(await findItem()).id}/acknowledgement`)
    expect(await findItem()).toBeUndefined()
    await post(api, `runs/${childId}/operators/ask/approve`)
    const { operators } = await finish(api, { id })
    expect(operators.filter(({ attempt }) => attempt > 1)).toEqual([])
    deepStrictEqual(await showFrame(api, frameId), frame)
  },
}
