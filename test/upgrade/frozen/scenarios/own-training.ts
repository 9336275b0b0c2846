import { deepStrictEqual } from 'node:assert/strict'
import { expect } from 'vitest'
import { until } from '../../../support/until.ts'
import { get, post, rerun, type Scenario } from '../scenario.ts'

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

/** A served model from a user's code, and a curve, a file, a folder, an object and a checkpoint in a failed run. */
export const ownTraining: Scenario = {
  async leave({ api }) {
    const { id, operators } = await api.waitFor((await api.submit(document)).id, ['failed'])
    expect(operators.flatMap(({ error }) => error?.message ?? [])).toEqual([
      expect.stringContaining('interrupted'),
    ])
    return { id, curve: await get(api, `runs/${id}/operators/train/tracking/curve?name=loss`) }
  },
  async check({ api }, { id, curve }) {
    const tracking = `runs/${id}/operators/train/tracking`
    expect(await get(api, `${tracking}/curve?name=loss`)).toMatchObject(curve)
    deepStrictEqual(await (await api.request('GET', `/api/v1/${tracking}/file?name=bias.txt`)).text(), '7')
    const { predictions } = await until(() =>
      post(api, 'models/upgrade-own/predict', { rows: [{ age: 20 }] }),
    )
    expect(predictions).toMatchObject([{ predict_result: 30 }])
    await rerun(api, id)
    deepStrictEqual((await get(api, `runs/${id}/operators/resume`)).values.seen, ['5', '7', 3])
  },
}
