import { artifactLayout, fileUrlOf, pathOf } from '@celeriac/artifacts'
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { ModelHealth } from '../../src/gateway/model-health.ts'

/** A version with the files of a deployment, but for `missing`. */
async function setup({ missing = '', sidecar = '{"files":["model.joblib"]}', isServed = true } = {}) {
  const directory = await mkdtemp(path.join(tmpdir(), 'celeriac-health-'))
  onTestFinished(() => rm(directory, { recursive: true }))
  const files = { '_committed.json': '{}', '0/sidecar.json': sidecar, '0/model.joblib': '' }
  await mkdir(path.join(directory, '0'))
  for (const [name, content] of Object.entries(files))
    if (name !== missing) await writeFile(path.join(directory, name), content)
  const artifacts = artifactLayout(fileUrlOf(directory))
  const health = new ModelHealth({ workers: { isServed: () => isServed }, artifacts })
  return { health, model: { name: 'm', version: 1, uri: `${artifacts.root}/0` } }
}

test.each([
  ['all of its files', {}, null],
  ['files that nobody has listed', { missing: '0/model.joblib', sidecar: '{}' }, null],
  ['all but one', { missing: '0/model.joblib' }, 'model.joblib is missing'],
  ['no sidecar', { missing: '0/sidecar.json' }, 'its files are not in the artifact store'],
  [
    'files that were not committed',
    { missing: '_committed.json' },
    'its files are not in the artifact store',
  ],
])('a version with %s', async (_what, given, fault) => {
  const { health, model } = await setup(given)
  expect(await health.faultOf(model)).toBe(fault)
  expect((await health.findFaults([model])).get(model.uri) ?? null).toBe(fault)
  const required = health.require(model)
  if (fault === null) await expect(required).resolves.toBeUndefined()
  else await expect(required).rejects.toMatchObject({ code: 'TASK_ARTIFACT_NOT_FOUND' })
})

test('a model that no worker would score is not ready', async () => {
  const { health, model } = await setup({ isServed: false })
  await expect(health.require(model)).rejects.toMatchObject({ code: 'PREDICT_SHED' })
})

test('of many versions few are read in full per call, in turn, and a missing folder shows at once', async () => {
  const { health, model } = await setup()
  const models = Array.from({ length: 100 }, (_, version) => ({
    ...model,
    version,
    uri: `${model.uri}-${version}`,
  }))
  // Empty folders, except that the last one does not exist.
  await Promise.all(models.slice(0, -1).map(({ uri }) => mkdir(pathOf(uri))))
  const read = vi.spyOn(health, 'faultOf')
  expect((await health.findFaults(models)).has(models[99]!.uri)).toBe(true)
  expect(read).toHaveBeenCalledTimes(32)
  for (const found of [65, 97, 100]) expect((await health.findFaults(models)).size).toBe(found)
})
