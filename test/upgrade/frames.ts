import { deepStrictEqual } from 'node:assert/strict'
import type { ApiClient } from '../support/api-client.ts'
import { until } from '../support/until.ts'
import { hasTeams, type Version } from './version.ts'

const document = `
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

/** Has an old Python operator write a table. The returned function lets a new one read it, and returns the run's id. */
export async function leaveFrame(
  old: ApiClient,
  version: Version,
): Promise<(now: ApiClient) => Promise<string>> {
  const { id } = await old.submit(document)
  const operators = `/api/v1/runs/${id}/operators`
  await until(async () => deepStrictEqual((await old.json('GET', `${operators}/ask`)).state, 'waiting'))
  return async (now) => {
    await now.json('POST', `${operators}/ask/approve`, '{}')
    await now.waitFor(id, ['succeeded'])
    const { values } = await now.json('GET', `${operators}/show`)
    // Releases before 0.4.0 stored the index as a column.
    const expected = hasTeams(version)
      ? [',stock,grade', 'x,1,b', 'y,,a']
      : [',index,stock,grade', '0,x,1,b', '1,y,,a']
    deepStrictEqual(values.seen, expected)
    return id
  }
}
