/** Promotes a model that loads slowly, while a caller keeps asking for predictions. */
import { existsSync } from 'node:fs'
import { rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { expect } from 'vitest'
import { inProcessCli } from '../../support/in-process-cli.ts'
import type { Platform } from '../../support/platform.ts'

const gatedCode = (gate: string) => `
import logging, os, time

class Gated:
    def __init__(self, gate):
        self.gate = gate

    def __setstate__(self, state):
        self.__dict__.update(state)
        assert not os.path.exists(self.gate + ".broken"), "the weights are gone"
        while os.path.exists(self.gate):
            os.makedirs(self.gate + ".reached", exist_ok=True)
            time.sleep(0.02)

    def predict(self, rows):
        logging.warning("looked up postgres://app:%s@db/prices", "".join(reversed("7Tn3Ks9Hd2")))
        return rows["x"] * 2

def train(rows):
    return Gated(${JSON.stringify(gate)})
`

async function deployVersions({ api }: Platform, gate: string) {
  const rows = Array.from({ length: 20 }, (_, x) => `${x}.5,${x * 2 + 1}`)
  await api.json('POST', '/api/v1/datasets?id=71&name=line', ['x,y', ...rows].join('\n'), 'text/csv')
  const operator_details = {
    read: { algo_name: 'read_file', params: { dataset: 71 } },
    line: { algo_name: 'algo_local_model_linear', params: { y_col: 'y' } },
    first: { algo_name: 'deploy', params: { name: 'gated', alias: 'champion' } },
    own: {
      algo_name: 'python',
      params: { code: gatedCode(gate), function: 'train', outputs: [{ name: 'model', type: 'Model' }] },
    },
    second: { algo_name: 'deploy', params: { name: 'gated' }, depends_on: 'first' },
  }
  const operator_rels = { read: ['line', 'own'], line: ['first'], own: ['second'] }
  const { id } = await api.submit(JSON.stringify({ name: 'gated', dag: { operator_rels, operator_details } }))
  await expect.poll(async () => (await api.run(id)).state, { timeout: 150_000 }).toMatch(/succeeded|failed/)
  const run = await api.run(id)
  expect(run.state, JSON.stringify(run)).toBe('succeeded')
}

/** The load lasts until `hold` resolves, and for at least 20 requests. */
export async function promoteSlowModel(platform: Platform, hold = () => Promise.resolve()) {
  const { api } = platform
  const gate = join(platform.scratchDir, 'gate')
  const models = (...args: string[]) => inProcessCli(platform, 'models', ...args)
  await deployVersions(platform, gate)
  // The deploy has loaded the candidate. Unloading it stands for a restart of the worker.
  await api.json('POST', '/v2/repository/models/gated/unload', '{}', 'application/json')

  const answers: string[] = []
  const stop = new AbortController()
  const traffic = (async () => {
    while (!stop.signal.aborted) {
      const response = await fetch(`${api.url}/api/v1/models/gated/predict`, {
        method: 'POST',
        headers: { authorization: `Bearer ${api.token}`, 'content-type': 'application/json' },
        body: '{"rows":[{"x":1.5}]}',
      })
      const text = await response.text()
      answers.push(response.ok ? `version ${response.headers.get('x-model-version')}` : JSON.parse(text).code)
    }
  })()
  try {
    await writeFile(`${gate}.broken`, '')
    const refused = await models('promote', 'gated')
    expect.soft(refused.stderr).toMatch(/version 2 cannot be loaded.*the weights are gone/s)

    await writeFile(gate, '')
    await rm(`${gate}.broken`)
    const promotion = models('promote', 'gated')
    await expect.poll(() => existsSync(`${gate}.reached`)).toBe(true)
    const before = answers.length
    await hold()
    await expect.poll(() => answers.length).toBeGreaterThan(before + 20)
    expect(new Set(answers)).toEqual(new Set(['version 1']))
    expect(await api.json('GET', '/api/v1/models/gated/route')).toMatchObject({
      loading: { version: 2, loaded: 0 },
    })
    await rm(gate)
    expect(await promotion).toMatchObject({ code: 0 })
    await expect.poll(() => answers.at(-1)).toBe('version 2')
    expect(await models('rollback', 'gated')).toMatchObject({ code: 0 })
    await expect.poll(() => answers.at(-1)).toBe('version 1')
  } finally {
    stop.abort()
    await traffic
  }
  expect(new Set(answers)).toEqual(new Set(['version 1', 'version 2']))
  const { stdout } = await models('logs', 'gated', '--version', '2')
  expect(stdout).toContain('WARNING root: looked up postgres://app:***@db/prices')
  expect((await models('logs', 'gated')).stdout).not.toContain('looked up')
}

/** After a restart of everything, nobody remembers which models were in use. */
export async function restartWithSlowModel(platform: Platform) {
  const gate = join(platform.scratchDir, 'gate')
  await platform.api.json('POST', '/api/v1/models/gated/promote?now=true')
  for (const worker of platform.workers) await worker.stop()
  for (const { process } of platform.schedulers) await process.stop()
  await rm(`${gate}.reached`, { recursive: true })
  await writeFile(gate, '')
  await platform.start({ workers: 1 })
  await expect.poll(() => existsSync(`${gate}.reached`)).toBe(true)
  const probe = async () => (await fetch(`${platform.api.url}/v2/health/ready`)).status
  expect(await probe()).toBe(503)
  await rm(gate)
  await expect.poll(probe).toBe(200)
}
