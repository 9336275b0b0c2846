import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { Platform } from '../../support/platform.ts'
import { runCommand } from '../../support/processes.ts'
import { runCheck } from './returned-models.ts'
import { promoteSlowModel, restartWithSlowModel } from './slow-model.ts'

let platform: Platform

beforeAll(async () => {
  platform = await Platform.create('embedded')
  platform.env['CELERIAC_ENVIRONMENTS_DIR'] = join(platform.scratchDir, 'environments')
  await platform.start()
})
afterAll(() => platform?.destroy())

test('register_model takes text, dicts, and the code of the script and its modules', () =>
  runCheck(platform, 'registered'))

test('the code of the guide works as written', () => runCheck(platform, 'guide'))

test(
  'CatBoost, tuned by Optuna, gives its own answers, also after a restore',
  { timeout: 900_000 },
  async () => {
    await runCheck(platform, 'catboost')
    const body = JSON.stringify({ rows: [{ plan: 'trial', region: 3, months: 20, spending: null }] })
    const predict = () => platform.api.json('POST', '/api/v1/models/tuned-churn/predict?timeout=60', body)
    const succeed = async (command: string) => {
      const { code, stderr } = await runCommand([command, join(platform.scratchDir, 'copy')], platform.env)
      expect(code, stderr).toBe(0)
    }
    const { predictions } = await predict()

    for (const { process } of platform.schedulers) await process.stop()
    await succeed('backup')
    await rm(platform.dataDir, { recursive: true })
    await succeed('restore')
    await platform.start()

    await expect.poll(predict, { timeout: 120_000, interval: 500 }).toMatchObject({ predictions })
  },
)

test('a model that loads for 20 seconds is promoted on two workers without a failure', async () => {
  const fleet = await Platform.create('distributed')
  onTestFinished(() => fleet.destroy())
  await fleet.start({ workers: 2 })
  await promoteSlowModel(fleet, () => sleep(20_000))
  await restartWithSlowModel(fleet)
})
