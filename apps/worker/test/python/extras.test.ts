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

test('an unknown extra is refused with those that exist', () => {
  expect(() => extraNamed('xgboost')).toThrow(
    expect.objectContaining({
      details: { next: expect.stringContaining('boosting (LightGBM and XGBoost)') },
    }),
  )
})
