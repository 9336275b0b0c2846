import { noResources } from '@celeriac/core'
import { expect, test } from 'vitest'
import { findings, parse, parsed } from '../documents.ts'

const asking = (resources: string, what = 'algo_name: algo_local_read_file, params: {data_id: 40}') =>
  `dag:\n  operator_list: [a]\n  operator_details:\n    a: {${what}, resources: ${resources}}\n`
const read = (source: string) => parsed(source).plan.operators[0]?.resources

test.each([
  ['{cpu: 2, memory: 8GiB, gpu: 1}', { milliCpu: 2_000, memoryMib: 8_192, gpu: 1 }],
  ['{cpu: 500m, memory: 512Mi}', { milliCpu: 500, memoryMib: 512 }],
  ['{cpu: 0.1, memory: 4g}', { milliCpu: 100, memoryMib: 4_096 }],
  ['{memory: 1 GB}', { memoryMib: 954 }],
  ['{labels: {disk: ssd, cuda: 12}}', { labels: { disk: 'ssd', cuda: '12' } }],
  ['{labels: [licensed]}', { labels: { licensed: 'true' } }],
])('resources %s are read', (text, expected) => {
  expect(findings(asking(text))).toEqual([])
  expect(read(asking(text))).toEqual({ ...noResources, ...expected })
})

test.each([
  ['large', 'resources'],
  ['{cpu: -1}', 'cpu'],
  ['{cpu: [2]}', 'cpu'],
  ['{memory: 2048}', 'memory'],
  ['{memory: 99999999TiB}', 'memory'],
  ['{gpu: 0.5}', 'gpu'],
  ['{gpus: 1}', 'gpus'],
  ['{labels: {a: [b]}}', 'labels'],
  ['{labels: [two words]}', 'labels'],
])('resources %s are refused at %s', (text, key) => {
  expect(findings(asking(text))).toEqual([expect.stringMatching(`\\.${key}$`)])
  expect(parse(asking(text)).ok).toBe(false)
})

test('a plain task cannot ask for resources, and is told so', () => {
  const source = asking('{gpu: 1}', 'task: reports.send')
  expect(findings(source)).toEqual([expect.stringMatching(/^invalid_value .*resources$/)])
})

const onSpark = 'algo_name: algo_local_read_file, params: {data_id: 40}, executor: dc'

test('a dc operator has a size, but no labels', () => {
  const source = asking('{cpu: 8, memory: 4g, gpu: 1, labels: [ssd]}', onSpark)
  expect(findings(source)).toEqual([expect.stringMatching(/^invalid_value .*labels$/)])
  expect(read(source.replace(', labels: [ssd]', ''))).toEqual({
    milliCpu: 8_000,
    memoryMib: 4_096,
    gpu: 1,
    labels: {},
  })
})

const readConf = (source: string) => parsed(source).plan.operators[0]?.conf

test('conf is read as texts, sorted by name', () => {
  const source = asking('null', `${onSpark}, conf: {spark.z: 64, spark.a.b: false, spark.m: 4g}`)
  expect(findings(source)).toEqual([])
  expect(JSON.stringify(readConf(source))).toBe('{"spark.a.b":"false","spark.m":"4g","spark.z":"64"}')
})

test.each([
  `${onSpark}, conf: prod.ini`,
  `${onSpark}, conf: [a]`,
  `${onSpark}, conf: {owner: me}`,
  `${onSpark}, conf: {spark: {sql: 1}}`,
  `${onSpark}, conf: {spark.a: null}`,
  `${onSpark}, conf: {spark.a: "1\\nspark.jars=x"}`,
  `${onSpark}, conf: {spark.a: "\${{ parameters.size }}"}`,
  'algo_name: algo_local_read_file, params: {data_id: 40}, conf: {spark.a: 1}',
  'task: reports.send, conf: {spark.a: 1}',
])('this conf is refused: %s', (what) => {
  expect(findings(asking('null', what))).toEqual([expect.stringMatching(/^invalid_value .*conf/)])
})
