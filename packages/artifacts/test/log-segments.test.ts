/** The segment protocol, on a disk so that faults can be placed exactly. `test/storage/logs.slow.ts` runs it on MinIO. */
import {
  createLogWriter,
  fileUrlOf,
  openStore,
  readLogPage,
  readLogTail,
  type ArtifactStore,
} from '@celeriac/artifacts'
import { AppError } from '@celeriac/core'
import { FakeClock } from '@celeriac/testkit'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { LineBuffer } from '../src/logs/line-buffer.ts'
import { LogContent } from '../src/logs/log-content.ts'
import { SegmentAppender } from '../src/logs/segment-appender.ts'
import { SegmentWriter } from '../src/logs/segment-writer.ts'

type Intercept = (method: string, call: () => unknown) => unknown

const key = '1.log.jsonl'
const line = (text: string) => ({ at: 1, stream: 'stdout', text }) as const
const encode = (text: string): Buffer => Buffer.from(`${JSON.stringify(line(text))}\n`)
const numbers = (count: number): string[] => Array.from({ length: count }, (_, index) => `行 ${index}`)
const unreachable = (): Promise<never> => Promise.reject(new AppError('STORE_UNAVAILABLE', 'unreachable'))

async function setup() {
  const directory = await mkdtemp(join(tmpdir(), 'celeriac-segments-'))
  onTestFinished(() => rm(directory, { recursive: true, force: true }))
  const [store, path, clock] = [openStore(fileUrlOf(directory)), join(directory, key), new FakeClock()]
  const logThrough = (intercept: Intercept = (_, call) => call()) => ({
    key,
    store: new Proxy(store, {
      get:
        (_, method: keyof ArtifactStore) =>
        (...args: never[]) =>
          intercept(method, () => Reflect.apply(store[method], store, args)),
    }),
  })
  return {
    store,
    path,
    clock,
    logThrough,
    openWriter: (intercept?: Intercept, maxCharacters = 1e6) =>
      new SegmentWriter(logThrough(intercept), new LineBuffer(maxCharacters, undefined, 'artifact store'), {
        clock,
      }),
    readAll: async (maxBytes = 100_000): Promise<string[]> => {
      const texts: string[] = []
      for (let offset = 0; ;) {
        const page = await readLogPage(path, { offset, maxBytes })
        texts.push(...page.lines.map(({ text }) => text))
        if (page.eof) return texts
        offset = page.nextOffset
      }
    },
    countObjects: async (): Promise<number> => {
      let count = 0
      for await (const _ of store.listObjects('')) count += 1
      return count
    },
  }
}

test.for([[[]], [['one', 'two']]])('a short log of %j costs one request', async ([texts = []]) => {
  const { openWriter, readAll, countObjects, clock } = await setup()
  const requests: string[] = []
  const writer = openWriter((method, call) => requests.push(method) && call())
  for (const text of texts) writer.append([line(text)])
  await writer.close()
  expect(requests).toEqual(['create'])
  expect([await readAll(), await countObjects(), clock.pending]).toEqual([texts, 1, 0])
})

test('lines are uploaded after two seconds, and after five in an old log', async () => {
  const { openWriter, clock } = await setup()
  let uploads = 0
  const writer = openWriter((_, call) => (uploads += 1) && call())
  for (const [index, pauseMs] of [2_000, 5_000].entries()) {
    writer.append([line('x')])
    clock.advance(pauseMs - 1)
    expect(uploads).toBe(index)
    clock.advance(1)
    expect(uploads).toBe(index + 1)
    await writer.flush()
    clock.advance(86_400_000)
  }
  expect(uploads).toBe(2)
})

test('a follower gets every line once while segments are joined, and one object remains', async () => {
  const { logThrough, path, countObjects, readAll } = await setup()
  const appender = new SegmentAppender(logThrough())
  const followed: string[] = []
  let offset = 0
  for (const text of numbers(40)) {
    await appender.append(encode(text))
    const page = await readLogPage(path, { offset })
    followed.push(...page.lines.map((each) => each.text))
    offset = page.nextOffset
  }
  expect(followed).toEqual(numbers(40))
  expect(await countObjects()).toBe(9)
  expect(await readAll(100)).toEqual(numbers(40))
  const tail = await readLogTail(path, { before: null, maxLines: 12 })
  expect(tail.lines.map(({ text }) => text)).toEqual(numbers(40).slice(-12))
  const opened = await LogContent.open(logThrough())
  await appender.finish()
  expect(await countObjects()).toBe(1)
  expect(await opened.read(0, offset)).toEqual(Buffer.concat(numbers(40).map(encode)))
})

test.for(['put', 'deleteObjects'])('a join that ends before its %s changes no line', async (fatal) => {
  const { logThrough, readAll } = await setup()
  const appender = new SegmentAppender(
    logThrough((method, call) => (method === fatal ? unreachable() : call())),
  )
  for (const text of numbers(5)) await appender.append(encode(text))
  await appender.finish()
  await new SegmentAppender(logThrough()).append(encode('next'))
  expect(await readAll()).toEqual([...numbers(5), 'next'])
})

test('two executions of one attempt keep all their lines in order', async () => {
  const { logThrough, readAll } = await setup()
  await new SegmentAppender(logThrough()).finish()
  await Promise.all(
    ['a', 'b'].map(async (name) => {
      const appender = new SegmentAppender(logThrough())
      for (const text of numbers(10)) await appender.append(encode(name + text))
      await appender.finish()
    }),
  )
  const texts = await readAll()
  for (const name of ['a', 'b'])
    expect(texts.filter((text) => text.startsWith(name))).toEqual(numbers(10).map((text) => name + text))
})

test('a segment is written again if its key was free only because of a join', async () => {
  const { logThrough, readAll } = await setup()
  const first = new SegmentAppender(logThrough())
  await first.append(encode('start'))
  let creates = 0
  const overtake = async (): Promise<void> => {
    for (const text of numbers(4)) await first.append(encode(text))
    await first.finish()
  }
  const late = logThrough((method, call) =>
    method === 'create' && ++creates === 2 ? overtake().then(call) : call(),
  )
  await new SegmentAppender(late).append(encode('late'))
  expect(await readAll()).toEqual(['start', ...numbers(4), 'late'])
})

test('an outage delays the end for 20 seconds, and neither loses nor repeats a line', async () => {
  const { openWriter, readAll, clock } = await setup()
  let [isDown, failures] = [true, 0]
  // The first write arrives, but its answer is lost.
  const fail = async (call: () => unknown): Promise<never> => {
    if (failures === 0) await call()
    failures += 1
    return unreachable()
  }
  const writer = openWriter((_, call) => (isDown ? fail(call) : call()), 170)
  writer.append(numbers(2).map(line))
  await expect.poll(() => [failures, clock.pending], { interval: 1 }).toEqual([1, 1])
  writer.append(numbers(6).map(line))
  const closed = writer.close()
  clock.advance(20_000)
  await closed
  isDown = false
  await expect.poll(() => clock.pending, { interval: 1 }).toBe(1)
  clock.advance(5_000)
  await expect
    .poll(() => readAll(), { interval: 1 })
    .toEqual([...numbers(2), ...numbers(4), '2 lines were dropped: the artifact store could not keep up'])
})

test('a lost segment is reported in its place, and a disk continues a copied log', async () => {
  const { logThrough, store, path, readAll } = await setup()
  const appender = new SegmentAppender(logThrough())
  const long = encode('x'.repeat(100))
  for (const content of [long, long, encode('last')]) await appender.append(content)
  await store.delete(`1.log/${String(long.length).padStart(12, '0')}.jsonl`)
  for (const opensAhead of [false, true]) {
    const writer = createLogWriter({ path, opensAhead })
    writer.append([line(opensAhead ? 'opened ahead' : 'on disk')])
    await writer.close()
  }
  expect((await readAll(200)).slice(1)).toEqual([
    `${long.length} bytes of the log are missing`,
    'last',
    'on disk',
    'opened ahead',
  ])
})
