/** A Python step with a requirement, from training to a restored installation that has lost its environments. */
import { execFileSync } from 'node:child_process'
import { mkdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { finalStates } from '../../support/api-client.ts'
import { Platform } from '../../support/platform.ts'
import { root, runCommand } from '../../support/processes.ts'

const code = `
from rates import RATE

def fit(rows):
    return rows.amount.mean()

def transform(rows, mean):
    return rows.assign(made=(rows.amount - mean) ** RATE)
`
const training = JSON.stringify({
  dag: {
    operator_rels: { read: ['step'], step: ['train'], train: ['deploy'] },
    operator_details: {
      read: { algo_name: 'read_file', params: { dataset: 1 } },
      step: { algo_name: 'python', params: { code, requirements: ['rates'], target: 'y' } },
      train: { algo_name: 'algo_local_model_linear', params: { features: ['made'], target: 'y' } },
      deploy: { algo_name: 'deploy', params: { name: 'squares', alias: 'champion' } },
    },
  },
})
const scoring = JSON.stringify({
  dag: {
    operator_rels: { read: ['score'], model: ['score'], score: ['evaluate'] },
    operator_details: {
      read: { algo_name: 'read_file', params: { dataset: 1 } },
      model: { algo_name: 'load_model', params: { model: 'squares@champion' } },
      score: { algo_name: 'predict' },
      evaluate: {
        algo_name: 'python',
        params: {
          code: 'def run(inputs, params):\n    return {"error": (inputs[0].predict_result - inputs[0].y).abs().max()}',
          outputs: [{ name: 'report', type: 'Report' }],
        },
      },
    },
  },
})
const csv = ['id,amount,y', ...Array.from({ length: 21 }, (_, n) => `${n},${n},${(n - 10) ** 2}`)].join('\n')

function publishRates(folder: string, rate: number): void {
  const script = `import pathlib, sys, wheels
wheels.write_wheel(pathlib.Path(sys.argv[1]), "rates", "${rate}.0", {"rates.py": "RATE = ${rate}"})`
  execFileSync('python3', ['-B', '-c', script, folder], { cwd: join(root, 'packages/operators/tests') })
}

test('a served step keeps its code, state and versions through a backup', async () => {
  const platform = await Platform.create('embedded')
  onTestFinished(() => platform.destroy())
  const [wheels, environments, copy] = ['wheels', 'environments', 'copy'].map((name) =>
    join(platform.scratchDir, name),
  )
  await mkdir(wheels)
  publishRates(wheels, 2)
  Object.assign(platform.env, {
    PIP_FIND_LINKS: wheels,
    PIP_NO_INDEX: '1',
    CELERIAC_ENVIRONMENTS_DIR: environments,
  })
  const run = async (document: string) => {
    const ended = await platform.api.waitFor((await platform.api.submit(document)).id, finalStates)
    expect(ended.state, JSON.stringify(ended.operators)).toBe('succeeded')
    return ended
  }
  const expectPrediction = async () => {
    const body = JSON.stringify({ rows: [{ amount: 13 }] })
    const predict = () => platform.api.json('POST', '/api/v1/models/squares/predict', body).catch(String)
    await expect
      .poll(predict, { timeout: 120_000, interval: 500 })
      .toMatchObject({ predictions: [{ predict_result: expect.closeTo(9) }] })
  }
  const succeed = async (command: string) => {
    const { code: status, stderr } = await runCommand([command, copy], platform.env)
    expect(status, stderr).toBe(0)
  }

  await platform.start({ concurrency: 1 })
  await platform.api.json('POST', '/api/v1/datasets?id=1&name=squares', csv, 'text/csv')
  await run(training)
  await expectPrediction()

  for (const { process } of platform.schedulers) await process.stop()
  await succeed('backup')
  for (const folder of [platform.dataDir, environments]) await rm(folder, { recursive: true })
  publishRates(wheels, 3)
  await succeed('restore')
  await platform.start({ concurrency: 1 })

  await expectPrediction()
  const { operators } = await run(scoring)
  expect(operators.find(({ id }) => id === 'evaluate')?.metrics['error']).toBeCloseTo(0)
})
