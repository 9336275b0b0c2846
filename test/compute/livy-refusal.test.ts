/** Batches that Livy registers and then refuses. They never get as far as `spark-submit`. */
import { expect, onTestFinished, test } from 'vitest'
import { createLivyDriver } from '../../packages/executors/src/dc/livy/livy-driver.ts'
import { platformHttp } from '../../packages/executors/src/dc/platform-http.ts'
import { pythonJob } from '../../packages/executors/test/dc/spark/scenes.ts'
import { startLivyStandIn } from './livy-stand-in.ts'
import type { SparkCluster } from './spark-cluster.ts'

const conf = { 'spark.master': 'local' }
const refusal = {
  code: 'EXECUTOR_PROTOCOL',
  message: expect.stringMatching(/\(HTTP 400\): Rejected, Reason: Blacklisted .*: spark\.master$/),
}

async function setup() {
  const livy = await startLivyStandIn({} as SparkCluster)
  const driver = createLivyDriver({ url: livy.url, conf })
  onTestFinished(async () => void (await Promise.all([driver.close(), livy.stop()])))
  return {
    driver,
    http: platformHttp({ name: 'Livy', url: livy.url, headers: { 'x-requested-by': 'test' } }),
  }
}

test("a refused batch is deleted, and the submission fails with Livy's message", async () => {
  const { driver, http } = await setup()
  await expect(driver.submit(pythonJob('a1'))).rejects.toMatchObject(refusal)
  expect((await http.call('GET', '/batches/celeriac-a1')).status).toBe(404)
})

test('a refused batch that a dead worker left behind is not adopted, and makes way', async () => {
  const { driver, http } = await setup()
  await http.call('POST', '/batches', { name: 'celeriac-a1', file: 'job.py', conf })
  expect(JSON.parse((await http.call('GET', '/batches/celeriac-a1')).text).state).toBe('starting')
  expect(await driver.adopt('a1')).toBeNull()
  await expect(driver.submit(pythonJob('a1'))).rejects.toMatchObject(refusal)
})
