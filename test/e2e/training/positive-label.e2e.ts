/** A retraining never changes what the callers of a model send or get. */
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { inProcessCli } from '../../support/in-process-cli.ts'
import { Platform } from '../../support/platform.ts'

let platform: Platform
beforeAll(async () => {
  platform = await (await Platform.create('embedded')).start()
})
afterAll(() => platform?.destroy())

async function celeriac(...words: string[]) {
  const { code, stdout, stderr } = await inProcessCli(platform, ...words, '--json')
  expect(code, stderr + stdout).toBe(stdout.includes('"needs_consent"') ? 6 : 0)
  return JSON.parse(stdout)
}

async function write(name: string, text: string): Promise<string> {
  const file = join(platform.scratchDir, name)
  await writeFile(file, text)
  return file
}

/** New customers leave. Every tenth customer does the opposite, so that no column gives the label away. */
function writeCustomers(name: string, percent: number, { labels = ['churn', 'stay'], hasGaps = false } = {}) {
  const rows = Array.from({ length: 500 }, (_, n) => {
    const leaves = (n % 10 === 0 ? 499 - n : n) < 5 * percent
    return `${Math.floor(n / 5)},${hasGaps && n % 7 === 0 ? '' : (n * 37) % 23},${labels[leaves ? 0 : 1]}\n`
  })
  return write(name, `tenure,visits,outcome\n${rows.join('')}`)
}

async function ask(model: string, row: object = { tenure: 2, visits: 5 }) {
  const answer = await celeriac('predict', model, '--row', JSON.stringify(row), '--timeout', '30')
  return { version: answer.model.version, isLikely: answer.predictions[0].predict_probability > 0.5 }
}

const writeDag = (name: string, trainer = '') =>
  write(
    `${name}.yaml`,
    `name: ${name}
cache: true
dag:
  operator_rels:
    read: [bins, predict]
    bins: [train]
    train: [predict, deploy]
    predict: [evaluate]
    evaluate: [deploy]
  operator_details:
    read: { algo_name: read_file, params: { path: ${name}.csv, refresh: true } }
    bins: { algo_name: binning, params: { target: outcome, output: woe } }
    train: { algo_name: scorecard, params: { target: outcome${trainer} } }
    predict: { algo_name: predict }
    evaluate: { algo_name: evaluate }
    deploy: { algo_name: deploy, params: { name: ${name} } }
`,
  )

const operatorsOf = (run) => Object.fromEntries(run.operators.map((each) => [each.id, each]))

test('a churn rate that moves from 43 to 47 percent keeps the meaning of the probability', async () => {
  const dag = await writeDag('weekly')
  await writeCustomers('weekly.csv', 43)
  await celeriac('run', dag, '--watch')
  expect(await ask('weekly')).toEqual({ version: 1, isLikely: true })
  const again = operatorsOf(await celeriac('run', dag, '--watch'))
  expect([again.bins.reuse, again.train.reuse]).toMatchObject([{ kind: 'hit' }, { kind: 'hit' }])

  await writeCustomers('weekly.csv', 47)
  const { evaluate } = operatorsOf(await celeriac('run', dag, '--watch'))
  expect(await ask('weekly')).toEqual({ version: 3, isLikely: true })
  expect(evaluate.values.positive_label).toBe('churn')

  const named = await celeriac('run', await writeDag('weekly', ', positive: stay'), '--watch')
  expect(named.held_versions).toMatchObject([{ version: 4, needs_consent: true }])
  expect(await ask('weekly')).toEqual({ version: 3, isLikely: true })
  const { message } = operatorsOf(named).deploy.warnings.find(({ code }) => code === 'target_changed')
  await celeriac(...message.split(': celeriac ')[1].split(' '))
  await celeriac('run', await writeDag('weekly'), '--watch')
  expect(await ask('weekly')).toEqual({ version: 5, isLikely: false })

  await writeCustomers('weekly.csv', 47, { labels: ['gone', 'here'] })
  expect((await celeriac('run', dag, '--watch')).held_versions).toMatchObject([{ version: 6 }])
})

test('train and its saved DAG keep the label, and an input that once had gaps stays optional', async () => {
  const saved = join(platform.scratchDir, 'saved.yaml')
  const flags = ['--target', 'outcome', '--deploy', 'typed', '--on-doubt', 'hold', '--algorithm']
  const file = await writeCustomers('typed.csv', 43, { hasGaps: true })
  await celeriac('train', file, ...flags, 'logistic_regression', '--save', saved, '--edition', '2027')
  expect(await readFile(saved, 'utf8')).not.toContain('edition')
  await writeCustomers('typed.csv', 47)
  await celeriac('run', saved, '--watch')
  expect(await ask('typed', { tenure: 2 })).toEqual({ version: 2, isLikely: true })
  await celeriac('train', file, ...flags, 'logistic_regression,naive_bayes')
  expect(await ask('typed', { tenure: 2 })).toEqual({ version: 3, isLikely: true })
})
