import { fileUrlOf, openStore } from '@celeriac/artifacts'
import { createMetrics } from '@celeriac/runtime'
import { FakeClock } from '@celeriac/testkit'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { gunzipSync } from 'node:zlib'
import { expect, onTestFinished, test } from 'vitest'
import { createLabelReader } from '../../src/log/label-values.ts'
import { dayMs, findExpiredLogDays, readKey } from '../../src/log/log-files.ts'
import { LogSpace } from '../../src/log/log-space.ts'
import { PredictionLog } from '../../src/log/prediction-log.ts'
import { storeLabels } from '../../src/log/store-labels.ts'
import { inspectRows } from '../../src/rows/checked-rows.ts'
import { aModelVersion } from '../gateway/fake-predictions.ts'

const model = aModelVersion({ name: 'm', version: 1, deployment: { classes: [0, 1] } })
const signature = { inputs: [{ name: 'secret' }, { name: 'plan' }], outputs: [] }

async function setup(chosen = {}) {
  const folder = await mkdtemp(join(tmpdir(), 'celeriac-log-'))
  onTestFinished(() => rm(folder, { recursive: true }))
  const settings = { isOn: true, key: 'id', inputs: ['plan'], sample: 1, keepDays: 2, ...chosen }
  const clock = new FakeClock(Date.parse('2027-01-01T23:59:30Z'))
  const [files, metrics] = [openStore(fileUrlOf(folder)), createMetrics({ processMetrics: false })]
  const disk = { free: Infinity, put: (key, content) => files.put(key, content) }
  const space = new LogSpace(fileUrlOf(folder), clock, async () => disk.free)
  const log = new PredictionLog({
    settingsOf: () => settings,
    files: disk,
    space,
    clock,
    metrics,
    logger: { warn() {} },
  })
  const answer = (keys, plan = 'Gold', more = {}) => {
    const predictions = keys.map(() => ({ predict_result: 1, explanation: { secret: 1 } }))
    log.append({
      model,
      signature,
      predictions,
      rows: keys.map(() => ['x', plan]),
      keys,
      requestId: 'r',
      ...more,
    })
  }
  const read = async (day = '2027-01-01') => {
    let text = ''
    for await (const { key } of files.list(`predictions/m/${day}`))
      text += gunzipSync(await files.get(key)).toString()
    return text
      .split('\n')
      .slice(0, -1)
      .map((line) => JSON.parse(line))
  }
  const count = async (name: string) =>
    Number(
      new RegExp(`^celeriac_prediction_log_\\S*${name}\\S* (.+)`, 'm').exec(await metrics.expose())?.[1] ?? 0,
    )
  const label = (rows, version = model) =>
    storeLabels(
      {
        model: 'm',
        settings,
        reader: createLabelReader([version]),
        batches: [rows],
        positions: { key: 0, label: 1 },
      },
      { files, space, log, clock },
    )
  return { log, clock, disk, files, settings, answer, read, count, label }
}

const numbers = (length: number, from = 0) => Array.from({ length }, (_, at) => from + at)

test('a stop writes the key, the answer and only the named inputs, under the day of each row', async () => {
  const { log, clock, settings, answer, read, count } = await setup()
  answer([7])
  await nextTurn()
  const time = clock.now()
  clock.advance(30_000)
  answer([null], '', { rows: [], texts: [JSON.stringify(['x', '\\ud800 \ud800 😀'])] })
  settings.isOn = false
  answer([8])
  await log.stop()
  expect(await read()).toEqual([
    { key: '7', time, version: 1, answer: { predict_result: 1 }, inputs: { plan: 'Gold' } },
  ])
  expect(await read('2027-01-02')).toMatchObject([{ key: 'r:0', inputs: { plan: '\\ud800 \ufffd 😀' } }])
  expect(await count('keyless')).toBe(1)
})

test('with the store frozen the buffer is bounded, and logged plus dropped equals answered', async () => {
  const { log, disk, answer, read, count } = await setup()
  const { put } = disk
  let thaw
  const frozen = new Promise((resolve) => (thaw = resolve))
  disk.put = (key, content) => frozen.then(() => put(key, content))
  for (const request of numbers(50)) {
    answer(numbers(10, 10 * request), 'é'.repeat(50_000))
    await nextTurn()
  }
  expect((await count('buffered_rows')) + (await count('dropped'))).toBe(500)
  thaw()
  await log.flush()
  const rows = await read()
  expect(rows).toHaveLength(Math.floor((32 * 1024 ** 2) / 100_100))
  expect([await count('logged'), await count('dropped'), await count('buffered_bytes')]).toEqual([
    rows.length,
    500 - rows.length,
    0,
  ])
})

test('a write whose answer was lost is repeated a minute later, and stores no row twice', async () => {
  const { log, clock, disk, answer, read, count } = await setup()
  const { put } = disk
  disk.put = (key, content) => put(key, content).then(() => Promise.reject(new Error('reset')))
  log.start()
  answer([1, 2])
  await log.flush()
  expect(await count('logged')).toBe(0)
  disk.put = put
  clock.advance(60_000)
  await expect.poll(() => count('logged'), { timeout: 10_000 }).toBe(2)
  expect(await read()).toHaveLength(2)
})

test('a frozen store does not hold up a stop', async () => {
  const { log, clock, disk, answer, count } = await setup()
  disk.put = () => new Promise(() => clock.advance(5_000))
  answer([1])
  await log.stop()
  expect(await count('dropped')).toBe(1)
})

test('logs take at most half of the space', async () => {
  const { log, disk, answer, count, label } = await setup()
  answer([1])
  await log.flush()
  disk.free = 50
  answer([2])
  await log.flush()
  expect([await count('logged'), await count('dropped')]).toEqual([1, 1])
  await expect(label([[1, 1]])).rejects.toMatchObject({ code: 'STORE_FULL' })
})

test('a sample takes the same keys of predictions and labels, however they are written', async () => {
  const { answer, count, label } = await setup({ sample: 0.25 })
  answer(numbers(2_000))
  const receipt = await label(numbers(2_000).map((key) => [`${key}.0`, 1]))
  expect(receipt).toMatchObject({ unknown: 0, unsampled: await count('unsampled'), warnings: [] })
  expect((await count('logged')) / 2_000).toBeCloseTo(0.25, 1)
})

test('unknown keys and wrong labels are counted and named, and lose none of the others', async () => {
  const { answer, label, read } = await setup()
  answer([7, 'a,"time":1', 9])
  const receipt = await label([
    ['7', 'TRUE'],
    ['007', 0],
    [9, 'maybe'],
    [9, ''],
    [2 ** 60, 1],
    ['a,"time":1', '0.0'],
  ])
  expect(receipt).toMatchObject({ stored: 3, empty: 1, rejected: 2, unknown: 1, unknown_keys: ['007'] })
  expect(receipt.warnings[0]).toBe('row 3 (key "9") was rejected: "maybe" is not one of the classes 0,1')
  expect((await read()).flatMap((line) => line.label ?? [])).toEqual([1, 0, 0])
})

test('labels far outside the training range are named, and stored', async () => {
  const { label } = await setup()
  const deployment = {
    signature: { inputs: [], outputs: [{ name: 'predict_result', type: 'number' }] },
    label_range: { min: 0, max: 60, plausible: [-180, 240] },
  }
  const { stored, warnings } = await label(
    [
      ['a', 70],
      ['b', '99999'],
      ['c', -999],
    ],
    { deployment },
  )
  expect(stored).toBe(3)
  expect(warnings.at(-1)).toContain(
    'of 0 to 60: 2, such as 99999 in row 2 (key "b"), -999 in row 3 (key "c");',
  )
})

test('a repeated key is named only if its labels differ', async () => {
  const { answer, label } = await setup()
  answer([7, 8])
  const { warnings } = await label([
    [7, 1],
    [8, 1],
    ['7.0', 0],
    [8, 'TRUE'],
  ])
  expect(warnings).toEqual([expect.stringContaining('keys with different labels: 1, such as "7";')])
})

test('keys and labels are read by their meaning', () => {
  expect([7, '7', '7.00', ' 7 ', '007', '1.10', '', {}].map(readKey)).toEqual([
    '7',
    '7',
    '7',
    '7',
    '007',
    '1.10',
    null,
    null,
  ])
  const reader = createLabelReader([{ deployment: { classes: ['None', 'ab', 'AB', '01'] } }])
  expect(['None', 'NA', 'AB', 'Ab', 1, []].map((cell) => reader.read(cell))).toEqual([
    'None',
    null,
    'AB',
    undefined,
    '01',
    undefined,
  ])
})

test('labels are read as the target was in training, and keys whatever the encoding of their accents', () => {
  const readAll = (amount, cells) => {
    const signature = { inputs: [], outputs: [{ name: 'predict_result', type: 'number', amount }] }
    return cells.map(createLabelReader([{ deployment: { signature } }]).read)
  }
  expect(readAll(undefined, ['−7.25', '5 €'])).toEqual([-7.25, undefined])
  expect(
    readAll({ decimal: ',', unit: '€', words: ['offen'] }, [
      '1.250 €',
      1.25,
      '1250.75',
      'offen',
      '$5',
      '1.250',
    ]),
  ).toEqual([1250, 1.25, 1250.75, null, undefined, undefined])
  expect(readKey('Zoe\u0308')).toBe('Zo\u00eb')
})

test('a key that is too long is shown with its cut and its length', async () => {
  const { warnings } = await (await setup()).label([['k'.repeat(201), 1]])
  expect(warnings[0]).toContain('k…" (201 characters)')
})

test('a number that has lost digits is no key, because other rows would share it', () => {
  const { keys } = inspectRows({ inputs: [] }, [{ id: 2n ** 53n + 1n }, { id: 1e21 }], null, 'id')
  expect(keys?.map(readKey)).toEqual(['9007199254740993', null])
})

test('a day expires when all of it is too old, unless the database does not know its log', async () => {
  const { files, settings } = await setup({ isOn: false })
  for (const day of ['m/2027-01-01', 'm/2027-01-02', 'foreign/2020-01-01'])
    await files.put(`predictions/${day}/1.jsonl.gz`, '')
  const store = { findPredictionLog: async (name) => (name === 'm' ? settings : null) }
  const expired = []
  for await (const day of findExpiredLogDays(files, store, Date.parse('2027-01-02') + 3 * dayMs - 1))
    expired.push(day)
  expect(expired).toEqual(['predictions/m/2027-01-01'])
})
