import { deepStrictEqual } from 'node:assert/strict'
import { expect } from 'vitest'
import type { ApiClient } from '../support/api-client.ts'
import { until } from '../support/until.ts'

const document = `
name: upgrade-own
dag:
  operator_rels:
    train:
      - { target: resume, source_index: 0, target_index: 0 }
      - { target: resume, source_index: 1, target_index: 1 }
      - { target: deploy, source_index: 2, target_index: 0 }
  operator_details:
    train:
      algo_name: python
      params:
        inputs: []
        outputs: [{ name: folder, type: Files }, { name: rule, type: Object }, { name: model, type: Model }]
        code: |
          from pathlib import Path
          import pandas as pd
          from celeriac import Model

          class Rule:
              def __init__(self, factor):
                  self.factor = factor
              def predict(self, rows):
                  return rows.age * self.factor

          def run(inputs, params, ctx):
              for step in range(3):
                  ctx.metric("loss", 0.5**step, step=step)
              Path("weights").mkdir()
              Path("weights/bias.txt").write_text("7")
              ctx.file("weights/bias.txt")
              return "weights", Rule(3), Model.from_object(Rule(1.5), sample=pd.DataFrame({"age": [21, 40]}))
    deploy: { algo_name: deploy, params: { name: upgrade-own } }
    resume:
      algo_name: python
      depends_on: deploy
      retries: 0
      params:
        inputs: [{ name: folder, type: Files }, { name: rule, type: Object }]
        outputs: []
        code: |
          from pathlib import Path

          def run(inputs, params, ctx):
              if not ctx.checkpoint.restore("epoch"):
                  Path("epoch").write_text("5")
                  ctx.checkpoint.save("epoch")
                  raise RuntimeError("interrupted")
              ctx.value("seen", [Path("epoch").read_text(), (inputs[0] / "bias.txt").read_text(), inputs[1].factor])
`

/**
 * Has the old release serve a model from a user's code, and leave a curve, a file, a folder, an object and a checkpoint in a
 * failed run. The returned function checks that this version reads them all, finishes the run and returns its id.
 */
export async function leaveOwnTraining(old: ApiClient): Promise<(now: ApiClient) => Promise<string>> {
  const { id } = await old.submit(document)
  const { operators } = await old.waitFor(id, ['failed'])
  expect(operators.flatMap(({ error }) => error?.message ?? [])).toEqual([
    expect.stringContaining('interrupted'),
  ])
  const tracking = `/api/v1/runs/${id}/operators/train/tracking`
  const read = (api: ApiClient) =>
    Promise.all([api.json('GET', tracking), api.json('GET', `${tracking}/curve?name=loss`)])
  const written = await read(old)
  expect(written[0]).toMatchObject({ curves: [{ name: 'loss', count: 3 }] })

  return async (now) => {
    expect(await read(now)).toMatchObject(written)
    deepStrictEqual(await (await now.request('GET', `${tracking}/file?name=bias.txt`)).text(), '7')
    const { predictions } = await until(() =>
      now.json('POST', '/api/v1/models/upgrade-own/predict', '{"rows":[{"age":20}]}'),
    )
    expect(predictions).toMatchObject([{ predict_result: 30 }])
    await now.json('POST', `/api/v1/runs/${id}/rerun`, '{}')
    await now.waitFor(id, ['succeeded'])
    const { values } = await now.json('GET', `/api/v1/runs/${id}/operators/resume`)
    deepStrictEqual(values.seen, ['5', '7', 3])
    return id
  }
}
