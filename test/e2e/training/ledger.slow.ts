/**
 * Twelve weeks of public tables through every way to deploy, with no option set. The served answers are judged on true rows
 * that were in no export. `LEDGER_SEED` chooses other weeks.
 */
import { execFile } from 'node:child_process'
import { copyFile, mkdir, readFile, utimes, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { inProcessCli } from '../../support/in-process-cli.ts'
import { Platform } from '../../support/platform.ts'
import { root } from '../../support/processes.ts'

let platform: Platform
beforeAll(async () => {
  platform = await (await Platform.create('embedded')).start()
})
afterAll(() => platform?.destroy())

const celeriac = (...words: string[]) => inProcessCli(platform, ...words, '--json')
const python = (...words: string[]) =>
  promisify(execFile)(join(root, '.venv/bin/python'), words, {
    env: { ...process.env, CELERIAC_SERVER: platform.api.url, CELERIAC_API_TOKEN: platform.api.token },
  })

/** Each way deploys the week's export as the model `name`. */
const ways = {
  command: ({ name, file, flags }) => celeriac('train', file, ...flags, '--deploy', name),
  champion: ({ name, file, flags }) =>
    celeriac('train', file, ...flags, '--deploy', name, '--alias', 'champion'),
  async schedule({ name, file, flags, week }) {
    if (week === 0) {
      await celeriac('train', file, ...flags, '--deploy', name, '--save', `${file}.yaml`)
      await writeFile(`${file}.yaml`, "schedule: '0 6 29 2 *'\n", { flag: 'a' })
      return celeriac('dags', 'register', `${file}.yaml`)
    }
    const { run_id: id } = JSON.parse((await celeriac('schedules', 'trigger', `train-${name}`)).stdout)
    return celeriac('task', 'watch', id)
  },
  async yaml({ name, file, week, isRegression }) {
    await celeriac('datasets', 'add', file, '--name', name)
    const details = {
      read: { algo_name: 'read_file', params: { dataset: name } },
      split: { algo_name: 'split' },
      train: { algo_name: isRegression ? 'linear_regression' : 'random_forest', params: { target: 'y' } },
      predict: { algo_name: 'predict' },
      evaluate: { algo_name: 'evaluate' },
      deploy: { algo_name: 'deploy', params: { name } },
    }
    const rels = {
      read: ['split'],
      split: [
        { target: 'train', source_index: 0 },
        { target: 'predict', source_index: 1 },
      ],
      train: ['predict', 'deploy'],
      predict: ['evaluate'],
      evaluate: ['deploy'],
    }
    if (week === 0) {
      await writeFile(
        `${file}.yaml`,
        JSON.stringify({ name, dag: { operator_rels: rels, operator_details: details } }),
      )
      await celeriac('dags', 'register', `${file}.yaml`)
    }
    return celeriac('dags', 'run', name, '--watch')
  },
  async own_code({ name, file, code }) {
    const source = `import pandas as pd
from celeriac import Model, dag, operator, ops
${code.replace('def train(rows):', '@operator(target="y")\ndef train(rows: pd.DataFrame) -> Model:')}
@dag
def ${name}():
    training, held_out = ops.split(ops.read_file(path="rows.csv"), test=0.2)
    model = train(training)
    ops.deploy(model, ops.evaluate(ops.predict(held_out, model), target="y"), name="${name}")
`
    const script = file.replace(/\.csv$/, '.py')
    await writeFile(script, source)
    return celeriac('run', script, '--watch')
  },
  sdk: ({ name, file, isRegression, isTimed }) =>
    python(
      '-c',
      `import celeriac, pandas
params = {"task": "${isRegression ? 'regression' : 'classification'}"}
celeriac.Client().train("hist_gbdt", pandas.read_csv("${file}"${isTimed ? ', parse_dates=["when"]' : ''}), target="y", deploy="${name}", params=params${isTimed ? ', time_col="when"' : ''}).wait(progress=False, check=False)`,
    ).catch(() => null),
  /** The console's _Train_ page sends this request too. */
  async http({ name, file, isRegression, isTimed }) {
    const { id } = await platform.api.json<{ id: number }>(
      'POST',
      `/api/v1/datasets?name=${name}`,
      await readFile(file),
      'text/csv',
    )
    const body = {
      algorithm: isRegression ? 'linear_regression' : 'logistic_regression',
      dataset: id,
      target: 'y',
      split: 0.2,
      transforms: 'auto',
      ...(isTimed && { time_col: 'when' }),
      deploy: { name },
    }
    const task = await platform.api
      .json<{ run_id: string }>('POST', '/api/v1/train', JSON.stringify(body), 'application/json')
      .catch(() => null)
    return task && celeriac('task', 'watch', task.run_id)
  },
  import: ({ name, file, folder, week }) =>
    celeriac('models', 'register', name, join(folder, `${week}.pkl`), '--sample', file),
}

/** The version that serves, and its squared error or Brier score for each row. A refusal of the callers' rows is the worst answer. */
async function probe(name: string, rows: Record<string, unknown>[]) {
  const { primary } = await platform.api.json('GET', `/api/v1/models/${name}/route`)
  const { signature } = await platform.api.json('GET', `/api/v1/models/${name}/versions/${primary.version}`)
  const inputs: string[] = signature.inputs.map((input) => input.name)
  const complete = rows.filter((row) => Object.values(row).every((cell) => cell !== null))
  const sent = complete.map((row) =>
    Object.fromEntries(inputs.filter((key) => key in row).map((key) => [key, row[key]])),
  )
  const answer = await platform.api
    .json('POST', `/api/v1/models/${name}/predict`, JSON.stringify({ rows: sent }), 'application/json')
    .catch((error: unknown) => {
      if (!String(error).includes('422')) throw error
      return null
    })
  if (answer === null) return { version: primary.version, losses: [Infinity] }
  const losses: number[] = answer.predictions.map(({ predict_result: value, probabilities }, index) => {
    const truth = complete[index]!['y'] as number
    return probabilities === undefined
      ? (value - truth) ** 2
      : Object.entries<number>(probabilities).reduce(
          (sum, [label, share]) => sum + (share - Number(Number(label) === truth)) ** 2,
          0,
        )
  })
  return { version: primary.version, losses }
}

const mean = (values: number[]) => values.reduce((sum, value) => sum + value, 0) / values.length

/** Two honest trainings differ by 5% too, and by more on a small probe. Up to 25%, a loss must also exceed two standard errors. */
function isWorse(after: number[], before: number[]): boolean {
  if (mean(after) > 1.25 * mean(before) || mean(after) === Infinity) return true
  const differences = after.map((loss, row) => loss - before[row]!)
  const loss = mean(differences)
  const error = Math.sqrt(mean(differences.map((each) => (each - loss) ** 2)) / after.length)
  return loss > Math.max(0.05 * mean(before), 2 * error)
}

async function play(table: string, way: keyof typeof ways, seed: number) {
  const name = `${table}_${way}`
  const folder = join(platform.scratchDir, name)
  await mkdir(folder)
  await python(join(root, 'packages/operators/tests/ledger_weeks.py'), folder, table, `${seed}`, way)
  const { weeks, ...facts } = JSON.parse(await readFile(join(folder, 'weeks.json'), 'utf8'))
  const file = join(folder, 'rows.csv')
  const task = facts.isRegression ? 'regression' : 'classification'
  const flags = ['--target', 'y', '-p', `task=${task}`, '--algorithm', 'hist_gbdt']
  if (facts.isTimed) flags.push('--time-col', 'when')
  const entries = []
  for (const [week, { kind, isSpoilt, probe: rows }] of weeks.entries()) {
    const before = week === 0 ? null : await probe(name, rows)
    await copyFile(join(folder, `${week}.csv`), file)
    await utimes(file, week + 1, week + 1)
    const printed = await ways[way]({ ...facts, name, file, folder, flags, week })
    const after = await probe(name, rows).catch((error: unknown) => {
      throw new Error(`${name} in week ${week}: ${JSON.stringify(printed)}`, { cause: error })
    })
    if (before === null) continue
    entries.push({
      week: `${name} ${week}: ${kind}, error × ${(mean(after.losses) / mean(before.losses)).toFixed(2)}`,
      isSpoilt,
      followsSpoilt: weeks[week - 1].isSpoilt,
      serves: after.version !== before.version,
      isWorse: isWorse(after.losses, before.losses),
    })
  }
  return entries
}

const firstSeed = Number(process.env['LEDGER_SEED'] ?? 0)

describe.each([
  [
    'the tables that the rule was chosen on',
    [
      ['credit', 'schedule'],
      ['red_wine', 'command'],
      ['election', 'own_code'],
      ['digits', 'import'],
      ['affairs', 'http'],
      ['repayments', 'yaml'],
      ['weather', 'champion'],
      ['co2', 'sdk'],
    ],
  ],
  [
    'the tables that were set aside',
    [
      ['titanic', 'command'],
      ['diamonds', 'own_code'],
      ['temperatures', 'schedule'],
      ['housing', 'http'],
    ],
  ],
] as const)('%s', (_title, plays) => {
  test('no spoilt week makes the answers worse, and honest weeks serve', { timeout: 3_600_000 }, async () => {
    const entries = []
    for (const [index, [table, way]] of plays.entries())
      entries.push(...(await play(table, way, firstSeed + index)))
    const [spoilt, honest] = [true, false].map((wanted) =>
      entries.filter(({ isSpoilt }) => isSpoilt === wanted),
    )
    const held = honest!.filter(({ serves }) => !serves)
    const harmful = spoilt!.filter(({ serves, isWorse }) => serves && isWorse)
    const passed = spoilt!.filter(({ serves }) => serves)
    const list = (found) => `${found.length} [${found.map(({ week }) => week).join('; ')}]`
    process.stdout.write(
      `of ${spoilt!.length} spoilt weeks, served: ${list(passed)}, for the worse: ${list(harmful)}; of ${honest!.length} honest weeks, held: ${list(held)}\n`,
    )
    expect.soft(harmful).toEqual([])
    expect.soft(held.filter(({ followsSpoilt }) => followsSpoilt)).toEqual([])
    expect(held.length).toBeLessThanOrEqual(honest!.length / 20)
  })
})
