/**
 * Three weeks in one folder, with nothing running. Each week adds a town with a surcharge of its own, so the answers
 * show which rows the serving model has learnt from, whatever the commands claim.
 */
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, onTestFinished, test } from 'vitest'
import { cliPath } from '../../support/processes.ts'
import { Terminal } from '../../support/terminal.ts'

const folder = mkdtempSync(join(tmpdir(), 'celeriac-weeks-'))
mkdirSync(join(folder, '.celeriac'))
afterAll(() => rmSync(folder, { recursive: true }))
const inherited = Object.entries(process.env).filter(([name]) => !/^CELERIAC_(?!PYTHON$)/.test(name))
const env = { ...Object.fromEntries(inherited), NO_COLOR: '1', XDG_CONFIG_HOME: folder }
const patiently = { timeout: 90_000, interval: 200 }

const surcharges = { Bonn: 0, Graz: 4_000, Bern: 9_000 }
const priceOf = (size, town) => 100 * size + surcharges[town]

function writeFlats(towns, { header = 'size,town,price', isBroken = false } = {}) {
  const rows = towns.flatMap((town) =>
    Array.from({ length: 300 }, (_, row) => {
      const size = 20 + ((row * 37) % 300) / 3
      const noise = isBroken ? ((row * 7_919) % 997) * 30 : ((row * 101) % 1_201) - 600
      return `${size.toFixed(1)},${town},"$${Math.round(priceOf(size, town) + noise).toLocaleString('en-US')}"`
    }),
  )
  writeFileSync(join(folder, 'flats.csv'), `${[header, ...rows].join('\n')}\n`)
}

function shell(line, code = 0) {
  const script = `celeriac() { "${process.execPath}" "${cliPath}" "$@"; }\n${line} 2>&1`
  return new Promise((resolve) =>
    execFile('bash', ['-c', script], { cwd: folder, env }, (error, printed) =>
      resolve([error?.code ?? 0, printed]),
    ),
  ).then(([ended, printed]) => {
    expect(ended, printed).toBe(code)
    expect(printed).not.toMatch(/algo_local_|^\{"level"/m)
    return printed
  })
}

/** The towns whose prices the serving model gets right. */
async function listKnownTowns() {
  const towns = Object.keys(surcharges)
  const rows = JSON.stringify(towns.map((town) => ({ size: 50, town })))
  const { predictions } = JSON.parse(await shell(`celeriac predict price --json --row '${rows}'`))
  return towns.filter((town, at) => Math.abs(predictions[at].predict_result - priceOf(50, town)) < 150)
}

async function openTerminal(line) {
  const terminal = await Terminal.open(line.split(' '), env, { columns: 160, rows: 50 }, folder)
  onTestFinished(() => terminal.close())
  const shows = (text) =>
    expect.poll(async () => (await terminal.lines()).join('\n'), patiently).toMatch(text)
  const answer = async (question, ...keys) => {
    await shows(question)
    for (const key of keys) await terminal.press(key)
  }
  return { shows, answer }
}

let request = ''
const wrongTraining = 'train flats.csv --target size --deploy price'

test('in the first week, a training is saved, and leads on', async () => {
  writeFlats(['Bonn'])
  const printed = await shell(
    'celeriac train flats.csv --target price --algorithm linear_regression --feature size --feature town --deploy price --save weekly.yaml',
  )
  expect(printed).toContain('predicting "price": regression')
  request = /^ {2}curl [^]*?predict$/m.exec(printed)[0]
  const next = /^next: (.*)\n$(?![^])/m.exec(printed)[1]
  expect(await shell(`${next.replace('NEW.csv', 'flats.csv')} --output scored.csv`)).toMatch(
    /price v1[^]*score on 300 rows/,
  )
  expect(await listKnownTowns()).toEqual(['Bonn'])
}, 300_000)

test('in the second week, the file has grown, and two wrong trainings change nothing', async () => {
  writeFlats(['Bonn', 'Graz'])
  expect(await shell('celeriac run weekly.yaml')).toMatch(/^(?![^]*warning)[^]*model price v2 now serves/)
  expect(await listKnownTowns()).toEqual(expect.arrayContaining(['Bonn', 'Graz']))
  expect(await shell('celeriac run weekly.yaml')).toContain('v3 was trained on exactly the rows of v2')

  const declined = await openTerminal(wrongTraining)
  await declined.answer(/v4 predicts "size", but v3 predicts "price"[^]*\[y\/N\]/, 'Enter')
  await declined.shows('exit code 0')
  const interrupted = await openTerminal(
    `${wrongTraining} --algorithm gbdt -p n_estimators=10000 -p max_depth=12`,
  )
  await interrupted.answer(/running +.*train|train .*running/, 'C-c')
  await interrupted.shows(/the run is cancelled\nexit code 130/)
  expect(await shell('celeriac models')).not.toContain('unfinished')
  expect(await listKnownTowns()).toEqual(['Bonn', 'Graz'])

  const agreed = await openTerminal(wrongTraining)
  await agreed.answer('[y/N]', 'y', 'Enter')
  await agreed.shows(/celeriac models rollback price[^]*exit code 0/)
  expect(await shell(`celeriac predict price --row '{"town": "Bonn", "price": "$5,000"}'`)).toContain(
    'price v5',
  )
  await shell('celeriac models rollback price')
  expect(await listKnownTowns()).toEqual(['Bonn', 'Graz'])
}, 600_000)

test('in the third week, a column is renamed, and a bad export is rolled back', async () => {
  const [towns, header] = [['Bonn', 'Graz', 'Bern'], 'area,town,price']
  writeFlats(towns, { header, isBroken: true })
  expect(await shell('celeriac run weekly.yaml', 1)).toContain('"size"')
  expect(await listKnownTowns()).toEqual(['Bonn', 'Graz'])
  const saved = readFileSync(join(folder, 'weekly.yaml'), 'utf8')
  writeFileSync(
    join(folder, 'weekly.yaml'),
    saved.replace(
      /( *)refresh: true(,?)/,
      (all, blank, comma) => `${all}${comma ? '' : '\n'}${blank}rename: {area: size}${comma}`,
    ),
  )
  const [, wayBack] = /clearly worse than v3.*to go back: (.*)/.exec(await shell('celeriac run weekly.yaml'))
  expect(await listKnownTowns()).toEqual([])
  await shell(wayBack)
  expect(await listKnownTowns()).toEqual(['Bonn', 'Graz'])
  writeFlats(towns, { header })
  await shell('celeriac run weekly.yaml')
  expect(await shell('celeriac predict price flats.csv --rename area:size -o scored.csv')).toContain(
    'score on 900',
  )
  expect(await listKnownTowns()).toEqual(towns)
}, 600_000)

test('the request that the first training printed still works', async () => {
  const platform = spawn(process.execPath, [cliPath, 'standalone', '--http-port', '0'], { cwd: folder, env })
  onTestFinished(async () => void (platform.kill('SIGINT') && (await once(platform, 'close'))))
  let printed = ''
  platform.stdout.on('data', (text) => (printed += text))
  await expect.poll(() => printed, patiently).toContain(' is ready')
  const server = readFileSync(join(folder, '.celeriac/token.server'), 'utf8').trim()
  const answer = await shell(`${request.replace('http://127.0.0.1:8780', server)} --silent --fail-with-body`)
  expect(Math.abs(JSON.parse(answer).predictions[0].predict_result - priceOf(20, 'Bonn'))).toBeLessThan(150)
}, 300_000)
