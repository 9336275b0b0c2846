/** A spoilt week, its promotion and a rollback, on RabbitMQ and PostgreSQL with two workers. */
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { inProcessCli } from '../../support/in-process-cli.ts'
import { Platform } from '../../support/platform.ts'

let platform: Platform
beforeAll(async () => {
  platform = await (await Platform.create('distributed')).start({ workers: 2 })
})
afterAll(() => platform?.destroy())

const celeriac = (...words: string[]) => inProcessCli(platform, ...words)

/** From the row `inRupees` on, prices are not in lakhs. */
async function train(count: number, inRupees = count) {
  const rows = Array.from({ length: count }, (_, n) => {
    const [age, km] = [(n * 7) % 15, (n * 7_919) % 100_003]
    const price = 20 - age - km / 30_000 + 3 * Math.sin(n * n)
    return `${age},${km},${(n < inRupees ? price : price * 100_000).toFixed(2)}\n`
  })
  const file = join(platform.scratchDir, 'cars.csv')
  await writeFile(file, `age,km,price\n${rows.join('')}`)
  return celeriac('train', file, '--target', 'price', '--algorithm', 'linear_regression', '--deploy', 'cars')
}

/** Several requests, so that both workers answer. */
async function ask() {
  const body = JSON.stringify({ rows: [{ age: 5, km: 30_000 }] })
  const answers = await Promise.all(
    Array.from({ length: 8 }, () => platform.api.json('POST', '/api/v1/models/cars/predict', body)),
  )
  return [
    ...new Set(
      answers.map(
        ({ model, predictions }) =>
          `v${model.version} ${predictions[0].predict_result < 20 ? 'lakhs' : 'rupees'}`,
      ),
    ),
  ]
}

test('prices in another unit are held loudly, and neither a promotion nor a rollback locks a sound week out', async () => {
  expect((await train(400)).code).toBe(0)
  const spoilt = await train(480, 400)
  expect(spoilt.code).toBe(6)
  expect(spoilt.stdout + spoilt.stderr).toMatch(
    /v2 is held: in the 80 new rows, the column "price" has changed its scale[^]*models promote cars --version 2/,
  )
  expect(await ask()).toEqual(['v1 lakhs'])
  expect((await celeriac('attention')).stdout).toContain('v2 of the model cars is held')

  await celeriac('models', 'promote', 'cars', '--version', '2')
  expect(await ask()).toEqual(['v2 rupees'])
  expect((await train(480)).code).toBe(0)
  expect(await ask()).toEqual(['v3 lakhs'])

  for (const served of ['v2 rupees', 'v1 lakhs']) {
    const { stdout, stderr } = await celeriac('models', 'rollback', 'cars')
    expect((stdout + stderr).includes('something spoke against it')).toBe(served === 'v2 rupees')
    expect(await ask()).toEqual([served])
  }
  expect((await train(560)).code).toBe(0)
  expect(await ask()).toEqual(['v4 lakhs'])
})
