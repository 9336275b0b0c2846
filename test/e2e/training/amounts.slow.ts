/** One table in many spellings must give the model of the clean file, by every way of training and scoring. */
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { inProcessCli } from '../../support/in-process-cli.ts'
import { Platform } from '../../support/platform.ts'

const written =
  (locale: string, options: Intl.NumberFormatOptions = {}) =>
  (amount: number) =>
    amount.toLocaleString(locale, { minimumFractionDigits: 2, ...options })
const money = (locale: string, currency: string, options = {}) =>
  written(locale, { style: 'currency', currency, ...options })
const english = written('en-US')

const spellings: Record<string, (value: number) => string> = {
  dollars: money('en-US', 'USD'),
  accounts: money('en-US', 'USD', { currencySign: 'accounting' }),
  indian: written('en-IN'),
  rupees: money('en-IN', 'INR'),
  german: money('de-DE', 'EUR'),
  french: written('fr-FR'),
  swedish: written('sv-SE'),
  swiss: money('de-CH', 'CHF'),
  yen: money('ja-JP', 'JPY'),
  code: money('en-US', 'USD', { currencyDisplay: 'code' }),
  abbreviated: (value) => `Rs. ${english(value)}`,
  percent: (value) => `${value}%`,
  distance: (value) => `${english(value)} kms`,
}

const rowsFrom = (first: number, count: number) =>
  Array.from({ length: count }, (_, at) => {
    const id = first + at
    const income = ((id * 7_919) % 1_009) * 250.25 - 20_000
    const partner = id % 3 === 0 ? 'Yes' : 'No'
    return { id, income, partner, price: 2 * income + (id % 3 === 0 ? 90_000 : 0) + ((id * 31) % 97) * 900 }
  })

let platform: Platform
const celeriac = async (...args: string[]) => {
  const { code, stdout, stderr } = await inProcessCli(platform, ...args)
  expect(code, stdout + stderr).toBe(0)
  return { stdout, stderr }
}
const save = async (name: string, text: string) => {
  await writeFile(join(platform.scratchDir, name), text)
  return join(platform.scratchDir, name)
}
function table(rows, spell: (value: number) => string, word: string, header = 'income,partner,price') {
  const cell = (value: number, isWord: boolean) => (isWord ? word : `"${spell(value)}"`)
  const lines = rows.map(
    ({ id, income, partner, price }) =>
      `${cell(income, id % 50 === 7)},${partner},${cell(price, id % 60 === 9)}\n`,
  )
  return `${header}\n${lines.join('')}`
}

/** Trains, and scores next week's file, whose header has another case. */
async function trainAndScore(name: string, spell: (value: number) => string, word: string) {
  const file = await save(`${name}.csv`, table(rowsFrom(0, 300), spell, word))
  const trained = await celeriac('train', file, '--target', 'price', '--deploy', name, '--json')
  const next = await save('next.csv', table(rowsFrom(300, 40), spell, word, 'INCOME,partner,Price'))
  const output = join(platform.scratchDir, 'scored.csv')
  const { stderr } = await celeriac('predict', name, '--file', next, '--output', output)
  const [header, ...lines] = (await readFile(output, 'utf8')).trim().split('\n')
  return {
    said: trained.stderr + stderr,
    result: {
      header,
      metrics: { ...JSON.parse(trained.stdout).result.metrics, train_seconds: 0 },
      answers: lines.map((line) => Number(line.split(',').at(-1))),
      score: /^score .*/m.exec(stderr)?.[0],
    },
  }
}

const predict = (name: string, income: unknown) =>
  platform.api.json(
    'POST',
    `/api/v1/models/${name}/predict`,
    JSON.stringify({ rows: [{ income, partner: 'Yes' }] }),
  )

let clean: Awaited<ReturnType<typeof trainAndScore>>
beforeAll(async () => {
  platform = await (await Platform.create('embedded')).start()
  clean = await trainAndScore('clean', String, '')
})
afterAll(() => platform?.destroy())

test('a file with labels gets its score, and a column of yes and no gets no doubt', () => {
  const errors = rowsFrom(300, 40).flatMap(({ id, price }, at) =>
    id % 60 === 9 ? [] : Math.abs(price - clean.result.answers[at]!),
  )
  const mae = errors.reduce((sum, each) => sum + each) / errors.length
  expect(clean.result.score).toContain('39 of 40 rows')
  expect(Number(/mae ([\d.]+)/.exec(clean.result.score!)![1])).toBeCloseTo(mae, 0)
  expect(clean.result.header).toContain('INCOME')
  expect(clean.said).not.toContain('warning: column')
})

test.each(Object.entries(spellings))('%s gives the model of the clean file', async (name, spell) => {
  const { said, result } = await trainAndScore(name, spell, 'Ask For Price')
  expect(result).toEqual(clean.result)
  expect(said).toMatch(/"income".*"Ask For Price".* 6 cells/)
  for (const income of [84_835, -1_250.75, null]) {
    const { predictions } = await predict('clean', income)
    for (const sent of [income, income === null ? 'Ask For Price' : spell(income)])
      expect((await predict(name, sent)).predictions).toEqual(predictions)
  }
})

test('another currency is refused in a request and in a file', async () => {
  await expect(predict('dollars', '€5')).rejects.toThrow('€5')
  const file = await save('euros.csv', 'income,partner\n€5,No\n')
  const { code, stderr } = await inProcessCli(
    platform,
    'predict',
    'dollars',
    '--file',
    file,
    '-o',
    `${file}.csv`,
  )
  expect([code, stderr]).toEqual([1, expect.stringContaining('€5')])
})

test('a model of plain numbers scores grouped ones, and amounts by the flag that it suggests', async () => {
  const score = async (cells: string, ...flags: string[]) => {
    const file = await save('few.csv', `income,partner\n${cells.replaceAll(/([^|]+)\|?/g, '"$1",No\n')}`)
    const { stderr } = await inProcessCli(
      platform,
      'predict',
      'clean',
      '--file',
      file,
      '-o',
      `${file}.csv`,
      ...flags,
    )
    const scored = await readFile(`${file}.csv`, 'utf8')
    return { stderr, answers: scored.match(/[^,]+$/gm) }
  }
  const { answers } = await score('91250.75|1250|-7.25')
  expect((await score('91,250.75|1,250|−7.25')).answers).toEqual(answers)
  await score('1')
  const [, flag = ''] = /try --types '?([^'\s]+)/.exec((await score('$91,250.75|$1,250|-$7.25')).stderr) ?? []
  expect((await score('$91,250.75|$1,250|-$7.25', '--types', flag)).answers).toEqual(answers)
})

test('labels are read as the target was, and match keys with decomposed accents', async () => {
  await celeriac('models', 'log', 'german', '--key', 'who')
  const rows = [{ who: 'Zo\u00eb', income: 5, partner: 'No' }]
  await platform.api.json('POST', '/api/v1/models/german/predict', JSON.stringify({ rows }))
  const file = await save('labels.csv', 'who,price\nZoe\u0308,1.250 €\nb,Ask For Price\nc,$5\n')
  const receipt = JSON.parse((await celeriac('models', 'labels', 'german', file, '--json')).stdout)
  expect(receipt).toMatchObject({ stored: 1, empty: 1, rejected: 1, unknown: 0 })
})

test('a classifier is scored on its known labels, and the flags that train suggests work with train', async () => {
  const lines = rowsFrom(0, 300).map(
    ({ id, partner }) => `${id % 40 === 1 ? '?' : id % 9},${partner},${partner}\n`,
  )
  const file = await save('answers.csv', `age,partner,left\n${lines.join('')}`)
  const train = (...flags: string[]) =>
    celeriac('train', file, '--target', 'left', '--deploy', 'left', ...flags)
  const { stderr } = await train()
  expect(stderr.match(/^warning: column.*/gm)).toEqual([
    expect.stringMatching(/"age".*; try --null-tokens '\?'$/),
  ])
  expect(stderr).not.toContain('datasets add FILE')
  expect((await train('--null-tokens', '?')).stderr).not.toContain('warning: column')
  const next = await save('later.csv', 'age,partner,left\n1,Yes,Yes\n?,No,no\n2,No,Yes\n3,No,\n4,No,maybe\n')
  const scored = await celeriac('predict', 'left', '--file', next, '-o', `${next}.csv`)
  expect(scored.stderr).toMatch(/^score on 3 of 5 rows: auc [\d.]+, accuracy 0.6667$/m)
  expect(scored.stderr).not.toContain('warning: column')
})

test('the Python runtime and a batch of a plain upload read amounts too, and so does a replaced data set', async () => {
  const file = await save('weekly.csv', table(rowsFrom(0, 200), spellings['german']!, 'offen'))
  const flags = [
    ...(await celeriac('datasets', 'add', file)).stderr.matchAll(/try (--types) '(.*:amount.*)'$/gm),
  ]
  await celeriac('datasets', 'add', file, '--name', 'plain')
  await celeriac(
    'datasets',
    'add',
    file,
    '--id',
    'weekly',
    '--replace',
    ...flags.flatMap((each) => each.slice(1)),
  )
  await save('weekly.csv', table(rowsFrom(0, 300), spellings['german']!, 'offen'))
  await celeriac('datasets', 'add', file, '--id', 'weekly', '--replace')
  await celeriac(...'train --dataset weekly --target price --algorithm knn --deploy near --watch'.split(' '))
  expect((await predict('near', '84.835,00 €')).predictions).toEqual(
    (await predict('near', 84_835)).predictions,
  )
  const { stdout } = await celeriac('batch-predict', 'near', '--dataset', 'plain', '--watch', '--json')
  const { operators } = await platform.api.waitFor(JSON.parse(stdout).run_id, ['succeeded'])
  expect(operators[0]!.metrics).toMatchObject({ rows: 200, labelled_rows: 196 })
})

test('a currency that changes late leaves the column as text, and hundreds of classes get no praise', async () => {
  const lines = Array.from({ length: 900 }, (_, at) => `${at % 150},${at === 800 ? '€' : '$'}${at % 150}\n`)
  const file = await save('mixed.csv', `size,price\n${lines.join('')}`)
  const { stdout, stderr } = await celeriac('train', file, '--target', 'price', '--algorithm', 'knn')
  expect(stderr).toMatch(/line 802.*€50/)
  expect(stdout + stderr).toMatch(/"price" has 15\d/)
  expect(stdout).not.toContain('beats the baseline')
})
