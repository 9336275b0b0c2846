import { cp, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { partOf, stringifyExact } from '@celeriac/core'
import { parseDagDocument } from '@celeriac/dag'
import { builtinAlgorithmsDir, loadAlgorithms } from '@celeriac/runtime'
import { afterEach, beforeEach, expect, test } from 'vitest'

let directory: string
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'celeriac-algorithms-'))
})
afterEach(() => rm(directory, { recursive: true }))

const shortManifest = join(import.meta.dirname, '../../../test/data/short-manifest.json')
const builtin = (name: string): string => join(builtinAlgorithmsDir(), `${name}.json`)

test('the built-in algorithms are found, sorted by name', async () => {
  const catalog = await loadAlgorithms([builtinAlgorithmsDir()])
  expect(catalog.names()).toContain('algo_local_read_file')
  expect(catalog.names()).toEqual(catalog.names().toSorted())
  expect(catalog.all().map(({ algo_name }) => algo_name)).toEqual(catalog.names())
  expect(catalog.get('algo_local_split_data')?.outputs).toHaveLength(2)
  expect(catalog.get('toString')).toBeUndefined()
})

test('an algorithm of one’s own is one more file in a directory', async () => {
  const manifest = JSON.parse(await readFile(builtin('algo_local_pass_through'), 'utf8')) as object
  await writeFile(
    join(directory, 'algo_local_mine.json'),
    JSON.stringify({ ...manifest, algo_name: 'algo_local_mine' }),
  )
  await writeFile(join(directory, 'notes.json'), '{')
  const catalog = await loadAlgorithms([builtinAlgorithmsDir(), directory])
  expect(catalog.get('algo_local_mine')?.cn_name).toBe('直通')
})

test('of two algorithms with the same name the earlier directory counts', async () => {
  const manifest = JSON.parse(await readFile(builtin('algo_local_pass_through'), 'utf8')) as object
  await writeFile(
    join(directory, 'algo_local_pass_through.json'),
    JSON.stringify({ ...manifest, en_name: 'Impostor' }),
  )
  const catalog = await loadAlgorithms([builtinAlgorithmsDir(), directory])
  expect(catalog.get('algo_local_pass_through')?.en_name).toBe('Pass through')
})

test('a manifest may leave out all but the types of its parameters', async () => {
  const { given, completed } = JSON.parse(await readFile(shortManifest, 'utf8'))
  await writeFile(join(directory, 'algo_local_drop_outliers.json'), JSON.stringify(given))
  const catalog = await loadAlgorithms([directory])
  const inputs = completed.inputs.map((port) => ({ ...port, type: [port.type] }))
  expect(catalog.get('drop_outliers')).toMatchObject({ ...completed, inputs })
})

test('all faults of all manifests are reported at once', async () => {
  await writeFile(join(directory, 'algo_local_a.json'), '{')
  await writeFile(join(directory, 'algo_local_b.json'), '{"category": "magic"}')
  await cp(builtin('algo_local_pass_through'), join(directory, 'algo_local_c.json'))
  const loading = loadAlgorithms([directory, join(directory, 'nowhere')])
  await expect(loading).rejects.toMatchObject({ code: 'CONFIG_INVALID' })
  const error = await loading.catch((reason: unknown) => reason)
  const { problems } = (error as { details: { problems: { file: string; message: string }[] } }).details
  expect(new Set(problems.map(({ file }) => file.slice(directory.length)))).toEqual(
    new Set(['/algo_local_a.json', '/algo_local_b.json', '/algo_local_c.json', '/nowhere']),
  )
  expect(problems.find(({ file }) => file.endsWith('_c.json'))?.message).toContain("must be the file's name")
})

test('an algorithm whose manifest has a fault is left out and named; the others work', async () => {
  const manifest = JSON.parse(await readFile(builtin('algo_local_pass_through'), 'utf8')) as object
  const mine = JSON.stringify({ ...manifest, algo_name: 'algo_local_mine' })
  // As Windows' editors save it.
  await writeFile(join(directory, 'algo_local_mine.json'), `\uFEFF${mine}`)
  await writeFile(join(directory, 'algo_local_broken.json'), '{')
  const faults: string[] = []
  const onFault = ({ file }: { readonly file: string }): void => void faults.push(file)
  const catalog = await loadAlgorithms([builtinAlgorithmsDir(), directory], { onFault })
  expect(catalog.get('algo_local_mine')).toBeDefined()
  expect(catalog.get('algo_local_read_file')).toBeDefined()
  expect(faults).toEqual([join(directory, 'algo_local_broken.json')])
  await expect(loadAlgorithms([join(directory, 'nowhere')], { onFault })).rejects.toMatchObject({
    code: 'CONFIG_INVALID',
  })
})

test('a manifest changes and removes parts of the one it extends', async () => {
  const name = 'algo_local_split_data'
  const params = { properties: { seed: null, ext1: { default: null } } }
  await writeFile(
    join(directory, 'algo_dc_mine.json'),
    JSON.stringify({ extends: name, algo_name: 'algo_dc_mine', params }),
  )
  await expect(loadAlgorithms([directory])).rejects.toMatchObject({ code: 'CONFIG_INVALID' })
  await cp(builtin(name), join(directory, `${name}.json`))
  const [mine, base] = (await loadAlgorithms([directory])).all()
  expect(mine?.outputs).toHaveLength(2)
  expect(base?.traits).toContain('only_selects')
  expect([mine?.traits, mine?.palette?.icon]).toEqual([undefined, 'Split'])
  expect(mine?.params.properties).not.toHaveProperty('seed')
  expect(mine?.params.properties['ext1']).toEqual({ ...base?.params.properties['ext1'], default: null })
})

test.each([
  ['base', '{}', '{"share":1.0,"weights":{"10":2.0,"9":9007199254740993},"seed":999999999999999999}'],
  ['base', '{ part: 1, weights: { 10: 2 }, seed: 7 }', '{"share":1,"weights":{"10":2},"seed":7}'],
  [
    'base',
    '{ seed: 1000000000000000000 }',
    '{"share":1.0,"weights":{"10":2.0,"9":9007199254740993},"seed":1000000000000000000}',
  ],
  ['base', null, '{"share":1.0,"weights":{"10":2.0,"9":9007199254740993},"seed":999999999999999999}'],
  ['heir', '{}', '{"share":1,"weights":{"10":2.0,"9":9007199254740993},"seed":3}'],
])('the algorithm %s with the params %s gets its defaults as written', async (name, given, sent) => {
  await writeFile(
    join(directory, 'algo_local_base.json'),
    `{ "inputs": [], "params": { "properties": {
      "share": { "type": "number", "minimum": 0.0, "default": 1.0, "x-plain-name": "part" },
      "weights": { "type": "object", "default": { "10": 2.0, "9": 9007199254740993 } },
      "seed": { "type": "integer", "default": 999999999999999999 } } } }`,
  )
  await writeFile(
    join(directory, 'algo_local_heir.json'),
    `{ "extends": "algo_local_base",
      "params": { "properties": { "share": { "default": 1 }, "seed": { "default": 3 } } } }`,
  )
  const parsed = parseDagDocument(
    `dag:
  operator_details:
    mine: { algo_name: ${name}${given === null ? '' : `, params: ${given}`} }`,
    { algorithms: await loadAlgorithms([builtinAlgorithmsDir(), directory]) },
  )
  if (!parsed.ok) throw new Error(parsed.problems[0].message)
  const { params, form } = parsed.plan.operators[0]
  expect(stringifyExact({ value: params, form: partOf(form, 'params') })).toBe(sent)
  // A custom executor may read the params without their form.
  expect(params).toEqual(JSON.parse(sent))
})

test('a given value is sent although an omitted default rounds to it', async () => {
  await writeFile(
    join(directory, 'algo_local_seeded.json'),
    `{ "inputs": [], "params": { "properties": {
      "seed": { "type": "integer", "default": 999999999999999999, "x-omit-default": true } } } }`,
  )
  const parsed = parseDagDocument(
    'dag: { operator_details: { mine: { algo_name: seeded, params: { seed: 1000000000000000000 } } } }',
    { algorithms: await loadAlgorithms([builtinAlgorithmsDir(), directory]) },
  )
  expect(parsed).toMatchObject({ plan: { operators: [{ params: { seed: 1e18 } }] } })
})
