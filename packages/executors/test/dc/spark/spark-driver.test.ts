// No Spark runs here: its answers were recorded from Spark 4.3.0. test/compute/spark.journey.ts has a real cluster.
import { expect, onTestFinished, test } from 'vitest'
import { createSparkDriver, type SparkDriverOptions } from '../../../src/dc/spark/spark-driver.ts'
import { play, recorded } from './play.ts'
import { pythonJob } from './scenes.ts'

const CREATE = 'POST /rest/v1/submissions/create'
const STATE = 'GET /web/json/'

async function sparkAt(scene: string, options: Partial<SparkDriverOptions> = {}) {
  const played = await play(recorded('spark', scene))
  const driver = createSparkDriver({ url: `${played.url}/rest`, webUrl: `${played.url}/web`, ...options })
  onTestFinished(() => driver.close())
  return { ...played, driver }
}

test('it names the version and the size of the cluster', async () => {
  expect(await (await sparkAt('idle')).driver.describe()).toBe('Spark 4.3.0 standalone, 1 worker, 4 cores')
})

test('a submission names the master in its arguments, bounds its cores and keeps the environment to itself', async () => {
  const { driver, sent, jobId } = await sparkAt('idle', {
    python: '/opt/py',
    conf: { 'spark.jars': '/pg.jar' },
  })
  const job = pythonJob('a1', '', {
    usesSpark: true,
    env: { KEY: 'hunter2' },
    resources: { cores: 3, memoryMib: 700 },
  })
  expect(await driver.submit(job)).toBe(jobId)
  const { appArgs, sparkProperties, appResource } = JSON.parse(sent(CREATE)[0]!)
  expect(appArgs.join(' ')).toMatch(/^--master spark:\S+ --conf spark.jars=\/pg.jar .*\{\{USER_JAR\}\}/)
  expect(sparkProperties).toMatchObject({
    'spark.cores.max': '3',
    'spark.executor.memory': '700m',
    'spark.driver.cores': '1',
    'spark.pyspark.python': '/opt/py',
  })
  expect(sent(CREATE)[0]).not.toContain('hunter2')
  expect((await fetch(appResource)).status).toBe(200)
})

test('a submission whose answer is lost gets no code any more', async () => {
  const { driver, sent, answers } = await sparkAt('idle')
  answers[CREATE] = null
  await expect(driver.submit(pythonJob('a1'))).rejects.toMatchObject({ code: 'EXECUTOR_UNAVAILABLE' })
  expect((await fetch(JSON.parse(sent(CREATE)[0]!).appResource)).status).toBe(404)
})

test('the job of another process is found by its attempt and not submitted again', async () => {
  const { driver, sent, jobId } = await sparkAt('running')
  expect(await driver.adopt('wait')).toBeNull()
  expect(await driver.adopt('waits')).toBe(jobId)
  expect(await driver.submit(pythonJob('waits'))).toBe(jobId)
  expect(sent(CREATE)).toEqual([])
})

test('an attempt whose job never got its code is submitted again', async () => {
  const { driver, sent, answers, jobId } = await sparkAt('code not fetched')
  const idle = recorded('spark', 'idle')
  answers[CREATE] = { status: 200, body: idle.exchanges[CREATE]!.body.replaceAll(idle.jobId, jobId) }
  await driver.submit(pythonJob('orphan'))
  await driver.submit(pythonJob('orphan'))
  expect(sent(CREATE)).toHaveLength(2)
})

test('cores that the job of another process is going to ask for are not free', async () => {
  const { driver } = await sparkAt('running')
  expect(await driver.room({ resources: {}, usesSpark: false })).toEqual({ fits: 'now' })
  expect(await driver.room({ resources: { cores: 1 }, usesSpark: true })).toMatchObject({
    fits: 'later',
    reason: expect.stringContaining('has 1 core and 2048 MiB to spare'),
  })
})

test.each([
  ['running', 'running', /^$/],
  ['finished', 'finished', /^$/],
  ['stopped', 'stopped', /^$/],
  ['queued', 'waiting', /needs 4 cores.*has 3 cores/],
  ['raised', 'failed', /ended with an error/],
  ['no python', 'failed', /Cannot run program "\/no\/such\/python"/],
  ['code not fetched', 'lost', /could not fetch.*Connection refused.*code_url/],
  ['driver too large', 'unschedulable', /needs 99 cores.*idle cluster has 4 cores/],
  ['executors too large', 'unschedulable', /executors of 99000 MiB.*3072 MiB/],
  ['worker died', 'lost', /Spark worker that ran the job has died/],
  ['idle', 'unknown', /does not know the job/],
])('in the scene "%s" the job is %s', async (scene, state, reason) => {
  const { driver, jobId } = await sparkAt(scene)
  const status = await driver.status(jobId)
  expect([status.state, status.reason ?? '']).toEqual([state, expect.stringMatching(reason)])
})

test.each([
  ['running', '/worker/logPage/?driverId=driver-'],
  ['executors too large', '/web/app/?appId=app-'],
])('in the scene "%s" the page of the job is %s', async (scene, page) => {
  const { driver, jobId } = await sparkAt(scene)
  expect((await driver.status(jobId)).pageUrl).toContain(page)
})

test.each([
  ['running', /^Python .*\nready 数据\n$/],
  ['raised', /ZeroDivisionError/],
  ['code not fetched', /^$/],
  ['worker died', /^$/],
])('in the scene "%s" the output is %s', async (scene, text) => {
  const { driver, jobId } = await sparkAt(scene)
  expect((await driver.logs(jobId, 0)).text).toMatch(text)
})

test('a read that ends within a character stops before it', async () => {
  const { driver, jobId, answers } = await sparkAt('running')
  for (const asked of [1024 * 1024, 4, 3]) {
    const end = Math.min(asked, 5)
    const body = `==== Bytes 0-${end} of 5 of stdout ====\n${Buffer.from('数据').toString('utf8', 0, end)}`
    answers[`GET /worker/log/?driverId=${jobId}&logType=stdout&offset=0&byteLength=${asked}`] = {
      status: 200,
      body,
    }
  }
  expect(await driver.logs(jobId, 0)).toEqual({ text: '数', offset: 3 })
})

test('a master that is recovering is away; it has not forgotten its jobs', async () => {
  const { driver, jobId, answers } = await sparkAt('idle')
  answers[STATE] = {
    status: 200,
    body: JSON.stringify({ ...JSON.parse(answers[STATE]!.body), status: 'RECOVERING' }),
  }
  await expect(driver.status(jobId)).rejects.toMatchObject({ code: 'EXECUTOR_UNAVAILABLE' })
})

test('a size without a unit is refused by its name', async () => {
  const { driver } = await sparkAt('idle', { conf: { 'spark.driver.memory': '4' } })
  await expect(driver.submit(pythonJob('a1'))).rejects.toThrow('spark.driver.memory in `conf` is "4"')
})
