import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { expect, onTestFinished } from 'vitest'
import type { JobRequest } from '../../packages/executors/src/dc/driver.ts'
import { createRayDriver } from '../../packages/executors/src/dc/ray/ray-driver.ts'

export interface Exchange {
  readonly request: { readonly method: 'GET' | 'POST' | 'PUT'; readonly path: string; readonly json?: object }
  readonly status: number
  readonly text: string
}

/** What a real Ray answered to the story. `ray.slow.ts` writes it anew when RECORD_RAY is set. */
export const recordingPath = join(import.meta.dirname, 'ray-exchanges.json')

/** A server on loopback for the time of a test. Resolves with its address. */
export async function serveExchanges(
  answer: (request: Exchange['request'], body: Buffer) => Promise<Omit<Exchange, 'request'>>,
): Promise<string> {
  const server = createServer((request, response) => {
    void buffer(request)
      .then((body) => {
        const method = request.method as Exchange['request']['method']
        const json =
          method === 'POST' && body.length > 0 ? { json: JSON.parse(body.toString()) as object } : {}
        return answer({ method, path: request.url!, ...json }, body)
      })
      .catch((error: unknown) => ({ status: 400, text: String(error) }))
      .then(({ status, text }) => response.writeHead(status).end(text))
  }).listen(0, '127.0.0.1')
  onTestFinished(() => void server.close())
  await once(server, 'listening')
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`
}

const jobOf = (attemptId: string, program: string, cores: number): JobRequest => ({
  attemptId,
  title: attemptId,
  code: { starter: Buffer.from(program), archive: Buffer.from('the archive') },
  env: { GREETING: '你好' },
  resources: { cores },
  usesSpark: false,
})

/** Everything that the driver does, against an idle Ray with four cores or against the recording of one. */
export async function tellRayStory(url: string, interval: number): Promise<void> {
  const driver = createRayDriver({ url })
  const soon = <T>(ask: () => Promise<T>) => expect.poll(ask, { interval })
  expect(await driver.describe()).toMatch(/^Ray 2\./)
  expect(await driver.room(jobOf('huge', '', 99))).toEqual({
    fits: 'never',
    reason: expect.stringContaining('it needs 99 cores, and the largest machine has 4 cores'),
  })

  const long = jobOf(
    'long',
    "import os, sys, time; print(os.environ['GREETING'], open(sys.argv[1]).read()); time.sleep(600)",
    3,
  )
  await soon(() => driver.room(long)).toEqual({ fits: 'now' })
  expect(await driver.adopt('long')).toBeNull()
  const id = await driver.submit(long)
  expect(await driver.room(long)).toEqual({ fits: 'later', reason: 'no machine has 3 cores free' })
  expect(await driver.submit(long)).toBe(id)

  const other = createRayDriver({ url, python: "no such 'python'" })
  const broken = await other.submit(jobOf('broken', '', 1))
  await soon(() => other.status(broken)).toMatchObject({
    state: 'failed',
    reason: expect.stringContaining('Python was not found'),
  })
  expect(await other.adopt('long')).toBe(id)
  await soon(() => other.room(long)).toMatchObject({ fits: 'later' })

  let offset = 0
  await soon(async () => {
    const output = await driver.logs(id, 0)
    offset = output.offset
    return output.text
  }).toContain('你好 the archive\n')
  expect(await driver.status(id)).toEqual({ state: 'running', pageUrl: `${url}/#/jobs/${id}` })
  expect(await driver.logs(id, offset)).toEqual({ text: '', offset })
  await driver.stop(id)
  await soon(() => driver.status(id)).toMatchObject({ state: 'stopped' })

  await driver.stop('nobody')
  expect(await driver.status('nobody')).toMatchObject({ state: 'unknown' })
  expect(await driver.logs('nobody', 7)).toEqual({ text: '', offset: 7 })
}
