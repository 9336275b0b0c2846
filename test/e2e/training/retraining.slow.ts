/** The commands of docs/guide/retraining.md, in a shell, and other files that change from week to week. */
import { dump, load } from 'js-yaml'
import { execFile } from 'node:child_process'
import { mkdir, readFile, symlink, utimes, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { inProcessCli } from '../../support/in-process-cli.ts'
import { Platform } from '../../support/platform.ts'
import { root } from '../../support/processes.ts'

let platform: Platform
beforeAll(async () => {
  platform = await (await Platform.create('embedded')).start()
})
afterAll(() => platform?.destroy())

const noise = (n: number, salt: number): number =>
  Math.abs(Math.sin(n * 12.9898 + salt * 78.233) * 43_758.5453) % 1

function customer(n: number) {
  const plan = ['basic', 'plus', 'pro'][Math.floor(noise(n, 1) * 3)]
  const tenure = Math.ceil(noise(n, 2) * 60)
  const spend = Number((20 + tenure * 1.5 + (plan === 'pro' ? 30 : 0) + noise(n, 3) * 9).toFixed(4))
  return { plan, tenure, spend, churn: noise(n, 4) < (tenure < 18 ? 0.9 : 0.05) ? 'churn' : 'stay' }
}
const range = (from: number, to: number) => Array.from({ length: to - from }, (_, n) => from + n)

async function writeRows(file: string, rows: readonly object[]): Promise<void> {
  await writeFile(file, `${[Object.keys(rows[0]!), ...rows.map(Object.values)].join('\n')}\n`)
  await utimes(file, 1, 1)
}

test('the guide leads from a file to weekly retraining, an HTTP call and a rollback', async () => {
  const cwd = join(platform.scratchDir, 'guide')
  await mkdir(join(cwd, '.celeriac'), { recursive: true })
  await writeFile(join(cwd, '.celeriac/token'), platform.api.token)
  await symlink(join(root, 'apps/cli/bin/celeriac.cjs'), join(cwd, 'celeriac'))
  const page = await readFile(join(root, 'docs/guide/retraining.md'), 'utf8')
  const blocks = [...page.matchAll(/```sh\n([^]*?)```/g)].map(([, block]) => block!)
  const [train, schedule, retrain, call, rollback] = blocks
  expect(blocks).toHaveLength(5)
  const env = { ...process.env, ...platform.env, PATH: `${cwd}:${process.env['PATH']}` }
  const shell = async (block = '') =>
    (
      await promisify(execFile)('sh', ['-ec', block.replace('http://127.0.0.1:8780', platform.api.url)], {
        cwd,
        env,
      })
    ).stdout
  const ask = async () => JSON.parse(await shell(call))
  const file = join(cwd, 'customers.csv')

  // The first labels have another threshold, so that the second version is clearly better.
  await writeRows(
    file,
    range(0, 60).map((n) => ({ ...customer(n), churn: customer(n).tenure < 28 ? 'churn' : 'stay' })),
  )
  await shell(train)
  await writeRows(file, range(0, 300).map(customer))
  await shell(schedule)
  await shell(retrain)
  const good = await ask()
  expect([good.model.version, good.predictions[0].predict_result]).toEqual([2, 'churn'])

  await writeRows(
    file,
    range(0, 400)
      .map(customer)
      .map(({ spend: cost, ...rest }) => ({ cost, ...rest })),
  )
  await expect(shell(retrain)).rejects.toMatchObject({ stdout: expect.stringContaining('spend') })
  expect(await ask()).toMatchObject({ model: good.model, predictions: good.predictions })

  // An export with swapped labels wins on its own rows, and must still stay out.
  const swapped = range(0, 400)
    .map(customer)
    .map((row) => ({ ...row, churn: row.churn === 'stay' ? 'churn' : 'stay' }))
  await writeRows(file, swapped)
  await expect(shell(retrain)).rejects.toMatchObject({ code: 6, stdout: expect.stringContaining('is held') })
  expect(await ask()).toMatchObject({ model: good.model, predictions: good.predictions })
  await shell(rollback)
  expect((await ask()).model.version).toBe(1)
})

async function celeriac(...words: string[]) {
  const { code, stdout, stderr } = await inProcessCli(platform, ...words, '--json')
  expect(code, stderr + stdout.match(/"message": .*/g)).toBe(0)
  return JSON.parse(stdout)
}

/** Gives a weekly DAG the guard that release 0.6.0 wrote: `deploy` is skipped unless the new model wins on unseen rows. */
async function addGuard(file: string, name: string): Promise<void> {
  const written = Object(load(await readFile(file, 'utf8')))
  const { operator_rels: edges, operator_details: operators } = written.dag
  const { test: share, time, group } = operators.split.params
  const isNumber = operators.train.params.task === 'regression'
  const when = isNumber
    ? 'evaluate.rmse <= champion_evaluate.rmse AND champion_evaluate.rmse < 5 * evaluate.baseline_rmse'
    : 'evaluate.accuracy >= champion_evaluate.accuracy'
  edges.split.push({ target: 'champion_predict', source_index: 1 })
  edges.champion = [{ target: 'split', source_index: 0, target_index: 1 }, 'champion_predict']
  edges.champion_predict = ['champion_evaluate']
  Object.assign(operators, {
    split: { algo_name: 'split_unseen', params: { test: share, time, group } },
    deploy: { ...operators.deploy, when },
    champion: { algo_name: 'load_model', params: { model: name } },
    champion_predict: { algo_name: 'predict' },
    champion_evaluate: operators.evaluate,
  })
  await writeFile(file, dump(written, { flowLevel: 4, skipInvalid: true }))
}

/** Trains on `first`, and returns a function that runs the weekly DAG on other rows. */
async function prepare(name: string, first: readonly object[], ...flags: string[]) {
  const folder = join(platform.scratchDir, name)
  const [file, saved, promote] = ['rows.csv', 'saved.yaml', `weekly/retrain-${name}.yaml`].map((each) =>
    join(folder, each),
  ) as [string, string, string]
  await mkdir(folder)
  await writeRows(file, first)
  await celeriac('train', file, '--deploy', name, '--save', saved, ...flags)
  await celeriac('init', 'promote', join(folder, 'weekly'), '--from', saved)
  await addGuard(promote, name)
  return async (rows: readonly object[], edit = (text: string) => text) => {
    await writeRows(file, rows)
    await writeFile(promote, edit(await readFile(promote, 'utf8')))
    const run = await celeriac('run', promote, '--watch')
    const of = Object.fromEntries(run.operators.map((operator: { id: string }) => [operator.id, operator]))
    const readRows = async (runId: string, port: number): Promise<string[]> => {
      const path = `/api/v1/runs/${runId}/operators/split/outputs/${port}/export?format=csv`
      const headers = { authorization: `Bearer ${platform.api.token}` }
      const answer = await fetch(platform.api.url + path, { headers })
      expect(answer.status).toBe(200)
      return (await answer.text()).trim().split(/\r?\n/).slice(1)
    }
    if (of.split.state === 'succeeded') {
      const champion = await celeriac('models', 'show', name, '--version', `${run.models[0].version}`)
      const seen = new Set([...(await readRows(champion.run_id, 0)), ...(await readRows(run.id, 0))])
      expect((await readRows(run.id, 1)).filter((row) => seen.has(row))).toEqual([])
    }
    return of
  }
}

test('a regression on a moving window is compared on unseen rows, and a worse model stays out', async () => {
  const priced = (n: number) => ({ ...customer(n), spend: `$${customer(n).spend}` })
  const week = await prepare('window', range(0, 100).map(priced), '--target', 'spend')
  const better = await week(range(50, 650).map(priced).toReversed())
  expect([better.split.metrics.second_rows, better.deploy.state]).toEqual([120, 'succeeded'])
  const worse = await week(range(100, 700).map(priced), (text) =>
    text.replace('target: spend', 'target: spend, max_depth: 1'),
  )
  expect(worse.evaluate.metrics.rmse).toBeGreaterThan(worse.champion_evaluate.metrics.rmse)
  expect(worse.deploy.state).toBe('skipped')
  const inHundreds = await week(
    range(700, 1_300).map((n) => ({ ...customer(n), spend: `$${(customer(n).spend / 100).toFixed(4)}` })),
  )
  expect(inHundreds.evaluate.metrics.rmse).toBeLessThan(inHundreds.champion_evaluate.metrics.rmse)
  expect(inHundreds.deploy.state).toBe('skipped')
})

test('with a time column the latest rows decide, and without unseen rows the serving version stays', async () => {
  const dated = (n: number) => ({ day: new Date(n * 86_400_000).toISOString().slice(0, 10), ...customer(n) })
  const week = await prepare(
    'dated',
    range(0, 100).map((n) => ({ ...dated(n), plan: customer(n + 1).plan })),
    '--target',
    'plan',
    '--time-col',
    'day',
  )
  const none = await week(range(0, 80).map(dated))
  expect([none.deploy.state, JSON.stringify(none.split.skipped)]).toEqual([
    'skipped',
    expect.stringContaining('0 of the 80 rows'),
  ])
  const grown = await week(range(0, 900).map(dated))
  expect([grown.split.metrics.second_rows, grown.deploy.state]).toEqual([180, 'succeeded'])
  // The first version never was the champion.
  await celeriac('models', 'rollback', 'dated')
  expect((await week(range(0, 80).map(dated))).champion.metrics.model_version).toBe(1)
})

test('copies of a row stay on one side, also after a ranking of algorithms', async () => {
  const twice = (to: number) => [...range(0, to), ...range(0, to)].map(customer)
  const week = await prepare(
    'copies',
    twice(100),
    '--target',
    'churn',
    '--algorithm',
    'logistic_regression,random_forest',
  )
  expect((await week(twice(200))).split.metrics.second_rows).toBe(80)
})

test('a table of few distinct rows still has rows to compare on, and a group that was seen is never held out', async () => {
  const coarse = (n: number) => ({ plan: customer(n).plan, churn: customer(n).churn })
  const file = join(platform.scratchDir, 'plain.csv')
  await writeRows(file, range(0, 200).map(coarse))
  await celeriac('train', file, '--target', 'churn', '--deploy', 'coarse', '--save', `${file}.yaml`)
  await celeriac('init', 'promote', platform.scratchDir, '--from', `${file}.yaml`)
  await addGuard(join(platform.scratchDir, 'retrain-coarse.yaml'), 'coarse')
  await writeRows(file, range(0, 400).map(coarse))
  const { operators } = await celeriac('run', join(platform.scratchDir, 'retrain-coarse.yaml'), '--watch')
  expect(operators.find(({ id }: { id: string }) => id === 'split').metrics.second_rows).toBe(80)

  const visit = (n: number) => ({ shop: `s${n % 20}`, ...customer(n) })
  const week = await prepare('groups', range(0, 200).map(visit), '--target', 'churn', '--group-col', 'shop')
  // Only the four shops that were held out before are new to the serving version.
  expect((await week(range(0, 400).map(visit))).split.metrics.second_rows).toBe(80)
})

test('a saved training takes the rarer label and requires its inputs, next week too', async () => {
  const file = join(platform.scratchDir, 'labels.csv')
  await writeRows(file, range(0, 200).map(customer))
  await celeriac('datasets', 'add', file)
  const train = [
    'train',
    '--dataset',
    'labels',
    '--algorithm',
    'random_forest',
    '--target',
    'churn',
    '--watch',
  ]
  const ask = async (model: string, row: object) => {
    const { code, stdout } = await inProcessCli(
      platform,
      'predict',
      model,
      '--row',
      JSON.stringify(row),
      '--json',
    )
    return code === 0 ? JSON.parse(stdout).predictions[0].predict_probability > 0.5 : 'refused'
  }
  const askBoth = async (model: string) => [
    await ask(model, { plan: 'pro', tenure: 3, spend: 58 }),
    await ask(model, { tenure: 3, spend: 28 }),
  ]
  await celeriac(...train, '--deploy', 'saved', '--save', `${file}.yaml`)
  expect(await askBoth('saved')).toEqual([true, 'refused'])
  await celeriac('run', `${file}.yaml`, '--watch')
  expect(await askBoth('saved')).toEqual([true, 'refused'])
})

test('a DAG in Python can ask for the file of the day', async () => {
  const [file, code] = ['daily.csv', 'daily.py'].map((name) => join(platform.scratchDir, name)) as [
    string,
    string,
  ]
  await writeRows(file, range(0, 5).map(customer))
  await writeFile(
    code,
    'from celeriac import dag, ops\n@dag\ndef daily():\n    ops.read_file(path="daily.csv", refresh=True)\n',
  )
  await celeriac('dags', 'register', code)
  await writeRows(file, range(0, 9).map(customer))
  expect((await celeriac('dags', 'run', 'daily', '--watch')).operators[0].metrics.rows).toBe(9)
})
