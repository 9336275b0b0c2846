import { expect, test } from 'vitest'
import { workerGroupsSetting } from '../../src/fleet/worker-groups-setting.ts'

const group = { concurrency: 2, cpus: '1500m', memory: '4Gi' }
const read = (groups: unknown) => workerGroupsSetting.type.safeParse(JSON.stringify(groups))

test('a group is read with the units of `resources`, and serves the local executor by default', () => {
  expect(read({ gpu: { ...group, gpus: 1, connections: ['Shop'] } }).data).toEqual([
    {
      name: 'gpu',
      executors: ['local'],
      concurrency: 2,
      capacity: { milliCpu: 1_500, memoryMib: 4_096, gpu: 1, labels: {} },
      connections: ['shop'],
    },
  ])
})

test.each([
  [[group], 'must be JSON of the form'],
  [{ big: { ...group, memory: 64 } }, 'big.memory: must be'],
  [{ big: { ...group, gpu: 1 } }, 'big: Unrecognized key: "gpu"'],
])('%j is refused with the place of the fault', (groups, message) => {
  expect(read(groups).error?.issues.map((issue) => issue.message)).toEqual([expect.stringContaining(message)])
})
