import { refuseForGood } from '@celeriac/broker'
import { decodeHistoryBatch, historyLimits } from '@celeriac/contracts/messages'
import { silentLogger } from '@celeriac/runtime'
import { FakeClock } from '@celeriac/testkit'
import { expect, test } from 'vitest'
import { HistorySender } from '../../src/history/history-sender.ts'

const turn = () => new Promise((resolve) => setImmediate(resolve))
const record =
  (id, more = {}) =>
  () => ({ id, retries: 0, nesting: 0, name: 'add', state: 'failed', at: 1, ...more })

/** A sender whose broker answers each batch when the test says so. */
function setup() {
  const clock = new FakeClock()
  const sent = []
  const broker = {
    state: 'open',
    publish: ([message]) =>
      new Promise((resolve) =>
        sent.push({ message, ...decodeHistoryBatch(message), answer: (outcome) => resolve([outcome]) }),
      ),
  }
  const after = (delayMs, action) => clock.after(delayMs, action)
  const sender = new HistorySender({ broker, prefix: '', clock, logger: silentLogger(), after })
  const answer = (outcome) => (sent.at(-1).answer(outcome), turn())
  const advance = async (ms) => (clock.advance(ms), turn())
  return { sender, sent, answer, advance }
}

test('the first batch leaves at once, and later ones once a second', async () => {
  const { sender, sent, answer, advance } = setup()
  sender.add(record('a'))
  await advance(0)
  await answer('confirmed')
  sender.add(record('b'))
  sender.count('add', 'q', 'succeeded', 5, true)
  sender.count('add', 'q', 'succeeded', 7, false)
  await advance(999)
  expect(sent).toHaveLength(1)
  await advance(1)
  expect(sent[1]).toMatchObject({
    records: [{ id: 'b' }],
    counts: [{ count: 2, runtime_ms: 12, unrecorded: 1 }],
  })
  await advance(60_000)
  expect(sent).toHaveLength(2)
})

test('without a recorder it takes no records for ten seconds, and then reports what it counted meanwhile', async () => {
  const { sender, sent, answer, advance } = setup()
  sender.count('add', 'q', 'succeeded', 1, false)
  await advance(0)
  await answer('unroutable')
  sender.count('add', 'q', 'succeeded', 1, false)
  await advance(9_999)
  expect([sender.takesRecords, sent.length]).toEqual([false, 1])
  await advance(1)
  expect(sender.takesRecords).toBe(true)
  expect(sent[1].counts).toMatchObject([{ count: 1, unrecorded: 1 }])
})

test('the counts of a batch that a full queue refuses go with the next one, as unrecorded', async () => {
  const { sender, sent, answer, advance } = setup()
  sender.add(record('a'))
  sender.count('add', 'q', 'failed', 3, true)
  await advance(0)
  await answer('rejected')
  await advance(10_000)
  expect(sent[1]).toMatchObject({ records: [], counts: [{ count: 1, runtime_ms: 3, unrecorded: 1 }] })
})

test('a broker that forbids the message is not asked again', async () => {
  const { sender, sent, answer, advance } = setup()
  sender.add(record('a'))
  await advance(0)
  refuseForGood(sent[0].message, 'ACCESS_REFUSED')
  await answer('rejected')
  sender.count('add', 'q', 'failed', 3, false)
  await advance(60_000)
  expect([sender.takesRecords, sent.length]).toEqual([false, 1])
})

test('a batch without an answer is sent again under the same id', async () => {
  const { sender, sent, answer, advance } = setup()
  sender.add(record('a'))
  await advance(0)
  await answer('unknown')
  await advance(1_000)
  expect(sent.map(({ id }) => id)).toEqual([sent[0].id, sent[0].id])
})

test('a flush waits two seconds for a silent broker, and later ones do not wait until it answers', async () => {
  const { sender, answer, advance } = setup()
  let isFlushed = false
  sender.add(record('a'))
  void sender.flush().then(() => (isFlushed = true))
  await turn()
  await advance(1_999)
  expect(isFlushed).toBe(false)
  await advance(1)
  expect(isFlushed).toBe(true)
  expect(sender.flush()).toBeUndefined()
  await answer('confirmed')
  expect(sender.flush()).toBeInstanceOf(Promise)
})

test('batches stay within the size limit, and a silent broker cannot fill the memory', () => {
  const { sender, sent } = setup()
  const traceback = '\u0001'.repeat(historyLimits.traceback)
  for (let index = 0; index < 1_000 && sender.takesRecords; index++)
    sender.add(record(`${index}`, { traceback }))
  expect(sender.takesRecords).toBe(false)
  expect(Math.max(...sent.map(({ message }) => message.body.byteLength))).toBeLessThan(historyLimits.batch)
})

test('a waiting batch does not keep the program alive', async () => {
  const broker = { state: 'open', publish: () => Promise.resolve(['confirmed']) }
  const sender = new HistorySender({ broker, prefix: '', clock: new FakeClock(), logger: silentLogger() })
  const before = process.getActiveResourcesInfo()
  sender.add(record('a'))
  expect(process.getActiveResourcesInfo()).toEqual(before)
  await sender.stop()
})
