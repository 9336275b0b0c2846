import { noResources } from '@celeriac/core'
import { expect, test } from 'vitest'
import { findings, parsed } from '../documents.ts'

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
])('resources %s are ignored with a warning at %s', (text, key) => {
  expect(findings(asking(text))).toEqual([expect.stringMatching(`\\.${key}$`)])
  expect(read(asking(text))).toBeUndefined()
})

test('a plain task cannot ask for resources, and is told so', () => {
  const source = asking('{gpu: 1}', 'task: reports.send')
  expect(findings(source)).toEqual([expect.stringMatching(/^ignored_key .*resources$/)])
  expect(read(source)).toBeUndefined()
})
