import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { extraNamed, extras } from '../../src/python/extras.ts'
import { readInstallation } from '../../src/python/place.ts'

const names = Object.keys(extras).map(extraNamed)

test('the lock of every extra is in the package and in the image of the worker', async () => {
  const { root } = await readInstallation(names)
  for (const file of ['package.json', 'deploy/docker/worker.Dockerfile']) {
    const text = await readFile(join(root, file), 'utf8')
    for (const name of names) expect(text).toContain(`packages/operators/requirements-${name}.lock`)
  }
})

test('no two locks pin a package differently, so extras can be combined', async () => {
  const { requirements } = await readInstallation(['test', ...names])
  const texts = await Promise.all(requirements.map((file) => readFile(file, 'utf8')))
  const pins = new Set(texts.flatMap((text) => text.toLowerCase().match(/^\S+==\S+$/gm) ?? []))
  const packages = [...pins].map((pin) => pin.split('==')[0])
  expect(packages).toEqual([...new Set(packages)])
})

test('an unknown extra is refused with those that exist', () => {
  expect(() => extraNamed('xgboost')).toThrow(
    expect.objectContaining({
      details: { next: expect.stringContaining('boosting (LightGBM and XGBoost)') },
    }),
  )
})
