import { loadConfig } from '@celeriac/runtime'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, expect, onTestFinished, test, vi } from 'vitest'
import { placementSettings } from '../src/placement-settings.ts'
import { placementOf } from '../src/worker-placement.ts'

const placed = async (flags: Record<string, string>) =>
  placementOf(loadConfig(placementSettings, { flags }).config, 'w1')
afterEach(() => void vi.unstubAllEnvs())

test('a worker offers nothing unless it is told to', async () => {
  expect(await placed({})).toBeNull()
})

test('a worker that runs operators on an object store keeps bounded copies by default', async () => {
  const dataDir = await mkdtemp(join(tmpdir(), 'celeriac-placement-'))
  onTestFinished(() => rm(dataDir, { recursive: true }))
  const settings = { dataDir, artifactUrl: 's3://bucket/prefix', localDirSize: '2MiB' }
  expect((await placementOf(settings, 'w1', ['local']))?.host).toMatchObject({
    copies: { directory: join(dataDir, 'celeriac-copies'), most_bytes: 2 * 2 ** 20 },
  })
  expect(await placementOf(settings, 'w1', [])).toBeNull()
  expect(await placementOf({ ...settings, artifactUrl: 'file:///shared' }, 'w1', ['local'])).toBeNull()
})

test('a worker offers what it is told to', async () => {
  const placement = await placed({
    cpus: '1.5',
    memory: '2GiB',
    gpus: 'device=0,3',
    labels: 'disk=ssd,licensed',
  })
  expect(placement?.options.resources).toEqual({
    milliCpu: 1_500,
    memoryMib: 2_048,
    gpus: ['0', '3'],
    labels: { disk: 'ssd', licensed: 'true' },
  })
})

test('a number of GPUs counts among the visible ones', async () => {
  vi.stubEnv('CUDA_VISIBLE_DEVICES', '4,6')
  expect((await placed({ gpus: '2' }))?.options.resources?.gpus).toEqual(['4', '6'])
  await expect(placed({ gpus: '3' })).rejects.toMatchObject({ code: 'CONFIG_INVALID' })
})

test.each([
  ['cpus', 'many'],
  ['memory', '8'],
  ['gpus', '0,1'],
  ['gpus', 'device=0,0'],
  ['labels', 'a=b,a=c'],
  ['localDir', import.meta.filename],
])('a wrong %s is refused by its name', async (setting, value) => {
  await expect(placed({ [setting]: value })).rejects.toMatchObject({ details: { problems: [{ setting }] } })
})
