import { execFile } from 'node:child_process'
import { mkdtemp, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { beforeAll, describe, expect, test } from 'vitest'
import { finalStates } from '../../support/api-client.ts'
import { inProcessCli, inProcessCommand } from '../../support/in-process-cli.ts'
import type { Platform } from '../../support/platform.ts'
import { root } from '../../support/processes.ts'

interface Direct {
  readonly rows: readonly Record<string, number | string>[]
  readonly labels: readonly unknown[]
  readonly probabilities: readonly (readonly number[])[]
}
interface Answer {
  readonly model: { readonly version: number }
  readonly predictions: readonly { predict_result: unknown; probabilities: Record<string, number> }[]
  readonly outputs: readonly { name: string; data: unknown[] }[]
}

const python = process.env['CELERIAC_PYTHON'] ?? join(root, '.venv', 'bin', 'python')
const files = ['model.joblib', 'model.skops', 'mlflow', 'xgboost.ubj', 'lightgbm.txt', 'iris.onnx']

const tensorsOf = (rows: Direct['rows']) =>
  Object.entries(rows[0]!).map(([name, value]) => ({
    name,
    datatype: typeof value === 'string' ? 'BYTES' : 'FP64',
    shape: [rows.length],
    data: rows.map((row) => row[name]),
  }))

/** Models of every format on a platform that another file has started. */
export function describeOwnModels(platform: () => Platform): void {
  describe('models from elsewhere', () => {
    let directory: string
    let direct: Record<string, Direct>
    const post = async (path: string, body: unknown): Promise<Answer> => {
      const { url, token } = platform().api
      // The first request for a model may wait for Python to start and to import the model's library.
      const headers = {
        authorization: `Bearer ${token}`,
        'content-type': 'application/json',
        'x-request-timeout': '60',
      }
      const response = await fetch(url + path, { method: 'POST', headers, body: JSON.stringify(body) })
      if (!response.ok) throw new Error(`${response.status} ${await response.text()}`)
      return (await response.json()) as Answer
    }
    const cli = async (...args: string[]): Promise<string> => {
      const { code, stdout, stderr } = await inProcessCli(platform(), ...args)
      expect(code, stdout + stderr).toBe(0)
      return stdout
    }

    beforeAll(async () => {
      directory = await mkdtemp(join(platform().scratchDir, 'models-'))
      const { stdout } = await promisify(execFile)(python, [
        join(root, 'test/e2e/serving/own_models.py'),
        directory,
      ])
      direct = JSON.parse(stdout) as typeof direct
      await cli('datasets', 'add', join(directory, 'flowers.csv'), '--id', '53')
    })

    test.each(files)('%s answers as its library does, by every protocol and in a batch', async (file) => {
      const { rows, labels, probabilities } = direct[file]!
      const close = probabilities.flat().map((value): unknown => expect.closeTo(value, 12))
      const sample = file === 'iris.onnx' ? ['--sample', join(directory, 'flowers.csv')] : []
      const inputs = file === 'iris.onnx' ? Object.keys(rows[0]!).flatMap((name) => ['--input', name]) : []
      const printed = await cli('models', 'register', file, join(directory, file), ...sample, ...inputs)
      expect(printed).toContain(`model ${file} v1`)

      const { predictions } = await post(`/api/v1/models/${file}/predict`, { rows })
      expect(predictions.map((each) => each.predict_result)).toEqual(labels)
      expect(predictions.flatMap((each) => Object.values(each.probabilities))).toEqual(close)
      const { outputs } = await post(`/v2/models/${file}/infer`, { inputs: tensorsOf(rows) })
      expect(outputs.find(({ name }) => name === 'probabilities')?.data).toEqual(close)
      expect((await post(`/invocations?model=${file}`, { dataframe_records: rows })).predictions).toEqual(
        labels,
      )

      const out = join(directory, `${file}.csv`)
      await cli('batch-predict', file, '--dataset', '53', '--keep', 'species', '--format', 'csv', '-o', out)
      const [, ...lines] = (await readFile(out, 'utf8')).trim().split('\n')
      expect(lines.flatMap((line) => line.split(',').slice(3).map(Number))).toEqual(close)
    })

    test('versions of different formats take aliases and traffic', async () => {
      await cli('models', 'register', 'both', join(directory, 'xgboost.ubj'), '--alias', 'champion')
      await cli('models', 'register', 'both', join(directory, 'lightgbm.txt'))
      const { rows } = direct['xgboost.ubj']!
      const served = async () => (await post('/api/v1/models/both/predict', { rows })).model.version
      expect(await served()).toBe(1)
      await cli('models', 'traffic', 'both', '--canary', 'candidate:100')
      await expect.poll(served).toBe(2)
    })

    test('a row that the library refuses is 422 with its place', async () => {
      const [row] = direct['model.joblib']!.rows
      await expect(
        post('/api/v1/models/model.joblib/predict', { rows: [row, { ...row, species: 'rose' }] }),
      ).rejects.toThrow(/422.*rows\[1\].*unknown categories/)
    })

    test('an editor registers ONNX but no pickle, not by running the DAG of an admin either', async () => {
      const { api } = platform()
      const body = JSON.stringify({ name: 'editor', role: 'editor' })
      const { secret } = await api.json<{ secret: string }>('POST', '/api/v1/tokens', body)
      const asEditor = (...args: string[]) =>
        inProcessCommand(args, { CELERIAC_SERVER: api.url, CELERIAC_API_TOKEN: secret })
      expect(await asEditor('models', 'register', 'own', join(directory, 'iris.onnx'))).toMatchObject({
        code: 0,
      })
      const refused = await asEditor('models', 'register', 'own', join(directory, 'model.joblib'))
      expect(refused).toMatchObject({
        code: 1,
        stdout: expect.stringContaining('only an admin may register it'),
      })
      const { stdout } = await asEditor('dags', 'run', 'import-model.joblib', '--json')
      const run = await api.waitFor((JSON.parse(stdout) as { id: string }).id, finalStates)
      expect(run.operators[0]?.error?.message).toContain('this run has no uploaded model')
    })
  })
}
