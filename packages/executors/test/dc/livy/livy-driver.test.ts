// The answers were recorded from test/compute/livy-stand-in.ts with real spark-submit children, not from Livy itself.
import { expect, onTestFinished, test } from 'vitest'
import { logParts, outputFrom, slide, type LogWindow } from '../../../src/dc/livy/batch-log.ts'
import { createLivyDriver } from '../../../src/dc/livy/livy-driver.ts'
import { play, recorded } from '../spark/play.ts'
import { pythonJob } from '../spark/scenes.ts'

const CREATE = 'POST /livy/batches'

async function livyAt(scene: string) {
  const played = await play(recorded('livy', scene))
  const driver = createLivyDriver({ url: `${played.url}/livy`, queue: 'ml', proxyUser: 'etl' })
  onTestFinished(() => driver.close())
  const codeStatus = async (): Promise<number> =>
    (await fetch(JSON.parse(played.sent(CREATE)[0]!).file)).status
  return { ...played, driver, codeStatus, deletion: `DELETE /livy/batches/${played.jobId}` }
}

test('a batch is named after its attempt, and sized for YARN and for a standalone master', async () => {
  const { driver, sent, codeStatus } = await livyAt('idle')
  expect(await driver.adopt('waits')).toBeNull()
  await driver.submit(pythonJob('waits', '', { usesSpark: true, resources: { cores: 6 } }))
  expect(JSON.parse(sent(CREATE)[0]!)).toMatchObject({
    name: 'celeriac-waits',
    queue: 'ml',
    proxyUser: 'etl',
    conf: {
      'spark.cores.max': '6',
      'spark.executor.instances': '6',
      'spark.executor.cores': '1',
      'spark.yarn.maxAppAttempts': '1',
    },
  })
  expect(await codeStatus()).toBe(200)
})

test("an operator's cores take precedence over the platform's number of executors", async () => {
  const { url, sent } = await play(recorded('livy', 'idle'))
  const conf = { 'spark.executor.instances': '50', 'spark.executor.cores': '4' }
  const driver = createLivyDriver({ url: `${url}/livy`, conf })
  onTestFinished(() => driver.close())
  await driver.submit(pythonJob('waits', '', { usesSpark: true, resources: { cores: 16 } }))
  expect(JSON.parse(sent(CREATE)[0]!).conf).toMatchObject({ ...conf, 'spark.executor.instances': '4' })
})

test('a batch that is launched and still `starting` does not count as waiting', async () => {
  const { driver, answers, jobId } = await livyAt('running')
  const body = JSON.stringify({ id: 0, state: 'starting', log: ['stdout: ', '\nstderr: '] })
  answers[`GET /livy/batches/${jobId}`] = { status: 200, body }
  expect(await driver.status(jobId)).toMatchObject({ state: 'running' })
})

test('a second submission finds the first batch and offers no code', async () => {
  const { driver, jobId, codeStatus } = await livyAt('running')
  expect(await driver.adopt('waits')).toBe(jobId)
  expect(await driver.submit(pythonJob('waits'))).toBe(jobId)
  expect(await codeStatus()).toBe(404)
})

test('a batch that is there although the answer was lost gets its code', async () => {
  const { driver, jobId, answers, codeStatus } = await livyAt('running')
  answers[CREATE] = null
  expect(await driver.submit(pythonJob('waits'))).toBe(jobId)
  expect(await codeStatus()).toBe(200)
})

test('a batch that never got its code makes way for another of its attempt', async () => {
  const { driver, answers, sent, deletion } = await livyAt('code not fetched')
  answers[deletion] = { status: 200, body: '{"msg":"deleted"}' }
  answers[CREATE] = recorded('livy', 'idle').exchanges[CREATE]!
  await driver.submit(pythonJob('orphan'))
  expect([sent(deletion).length, sent(CREATE).length]).toEqual([1, 1])
})

test.each([
  ['Rejected, too many sessions are being created!', 'EXECUTOR_UNAVAILABLE'],
  ['Blacklisted configuration values', 'EXECUTOR_PROTOCOL'],
])('the refusal "%s" is %s', async (msg, code) => {
  const { driver, answers } = await livyAt('idle')
  answers[CREATE] = { status: 400, body: JSON.stringify({ msg }) }
  await expect(driver.submit(pythonJob('waits'))).rejects.toMatchObject({ code })
})

test.each([
  ['running', 'running', /^$/, /ready 数据\n$/],
  ['finished', 'finished', /^$/, /^done$/m],
  ['raised', 'failed', /ended with an error/, /ZeroDivisionError/],
  ['no python', 'failed', /Cannot run program "\/no\/such\/python"/, /IOException/],
  ['code not fetched', 'lost', /could not fetch.*code_url/, /Connection refused/],
  ['stopped', 'unknown', /does not know the batch/, /^$/],
])('in the scene "%s" the job is %s', async (scene, state, reason, output) => {
  const { driver, jobId } = await livyAt(scene)
  const status = await driver.status(jobId)
  expect([status.state, status.reason ?? '']).toEqual([state, expect.stringMatching(reason)])
  const { text, offset } = await driver.logs(jobId, 0)
  expect(text).toMatch(output)
  expect(await driver.logs(jobId, offset)).toEqual({ text: '', offset })
})

test('the address of the code is taken out of the output', async () => {
  const { driver, jobId, answers, sent } = await livyAt('idle')
  await driver.submit(pythonJob('waits'))
  const log = [`Fetching ${JSON.parse(sent(CREATE)[0]!).file}`]
  answers[`GET /livy/batches/${jobId}/log?from=0&size=-1`] = { status: 200, body: JSON.stringify({ log }) }
  expect((await driver.logs(jobId, 0)).text).toMatch(/:\d+\/code\/\*\*\*\/celeriac_job.py\n$/)
})

test('a stop leaves a batch that has ended, with its log', async () => {
  const { driver, jobId, sent, deletion } = await livyAt('raised')
  await driver.stop(jobId)
  expect(sent(deletion)).toEqual([])
})

test('each line is read once while Livy drops old ones, and a gap is said', () => {
  let window: LogWindow = { start: 0, lines: [] }
  let offset = 0
  const read = (lines: string): string => {
    window = slide(
      window,
      logParts(['stdout: ', ...lines.split(' '), '\nstderr: ', '\nYARN Diagnostics: ', 'queued']).output,
    )
    const output = outputFrom(window, offset)
    offset = output.offset
    return output.text
  }
  expect(['a b', 'a b a', 'a c d', 'a c d'].map(read)).toEqual(['a\nb\n', 'a\n', 'c\nd\n', ''])
  expect(read('x y z')).toMatch(/^\[Livy may have dropped.*\nx\ny\nz\n$/)
})
