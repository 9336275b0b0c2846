import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect } from 'vitest'
import { finalStates } from '../../support/api-client.ts'
import { inProcessCli } from '../../support/in-process-cli.ts'
import type { Platform } from '../../support/platform.ts'
import { root } from '../../support/processes.ts'

const example = (name: string): string => join(root, 'examples', 'live-error', name)

/** Runs the example of the guide, from the first version to its replacement. */
export async function closeTheLoop(platform: Platform): Promise<void> {
  const { api } = platform
  const celeriac = async (...args: string[]) => {
    const { code, stdout, stderr } = await inProcessCli(platform, ...args, '--json')
    expect(code, stderr).toBe(0)
    return JSON.parse(stdout)
  }
  const run = async (file: string): Promise<void> => {
    const { state, operators } = await api.waitFor((await celeriac('run', example(file))).id, finalStates)
    expect(state, JSON.stringify(operators.map(({ error }) => error))).toBe('succeeded')
  }
  await run('train.yaml')
  await celeriac('models', 'log', 'delivery', '--key', 'order', '--input', 'km')
  const python = process.env['CELERIAC_PYTHON'] ?? join(root, '.venv', 'bin', 'python')
  const shop = await promisify(execFile)(python, [example('shop.py')], {
    env: {
      ...process.env,
      PYTHONPATH: join(root, 'packages', 'operators', 'src'),
      CELERIAC_SERVER: api.url,
      CELERIAC_API_TOKEN: api.token,
    },
  })
  expect(shop.stderr).toBe('')
  await celeriac('dags', 'register', example('retrain.yaml'))
  await run('monitor.yaml')

  const { metrics } = await api.json('GET', '/api/v1/models/delivery/versions/1')
  const { days } = await celeriac('models', 'errors', 'delivery')
  const error = expect.closeTo(Number(shop.stdout.split(':')[1]), 5)
  expect(days).toMatchObject([
    { version: 1, predictions: 400, labels: 400, error, held_out: metrics.mae, worse: true },
  ])
  const scraped = await fetch(`${api.url}/metrics`, { headers: { authorization: `Bearer ${api.token}` } })
  expect(await scraped.text()).toContain(
    `celeriac_model_live_error{model="delivery",version="1",loss="mae"} ${days[0].error}`,
  )
  const { model, predictions } = await celeriac('predict', 'delivery', '--row', '{"order": 1, "km": 5}')
  expect([model.version, predictions[0].predict_result]).toEqual([2, expect.closeTo(35, 0)])
}
