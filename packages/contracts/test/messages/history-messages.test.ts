import { expect, test } from 'vitest'
import { decodeHistoryBatch, encodeHistoryBatch, isUnknownVersion, versionHeader } from '../../src/index.ts'
import { deliveryOf, golden } from './golden-messages.ts'
import { asGolden } from './written-messages.ts'

const { batch, purge } = golden('task-history')
const record = { id: 't', retries: 0, name: 'add', state: 'failed', at: 1 }
const decodeRecords = (records) => decodeHistoryBatch(deliveryOf({ body: { id: 'b', at: 1, records } }))

test('a batch of task history is read and written as in the golden message', () => {
  const { invalidRecords, ...read } = decodeHistoryBatch(deliveryOf(batch))
  expect(invalidRecords).toBe(0)
  expect(read).toEqual(batch.body)
  expect(asGolden({ batch: encodeHistoryBatch('celeriac.history', read) })).toEqual({ batch })
})

test('texts are bounded, and lose the characters that PostgreSQL refuses', () => {
  const [read] = decodeRecords([
    { ...record, id: 'a\0b', args: '\ud800😀', result: '😀'.repeat(9_000) },
  ]).records
  expect(read).toMatchObject({ id: 'a\ufffdb', args: '\ufffd😀', result: `${'😀'.repeat(1_022)}\ufffd...` })
})

test('an invalid record is counted and does not cost the others', () => {
  const read = decodeRecords([{ ...record, retries: 2 ** 31 }, record, null])
  expect(read).toMatchObject({ invalidRecords: 2, records: [record] })
})

test('a batch of a later version is refused', () => {
  expect(() => decodeHistoryBatch(deliveryOf({ ...batch, headers: { [versionHeader]: 2 } }))).toThrow(
    expect.toSatisfy(isUnknownVersion),
  )
})

test('a batch may name the queues that were purged', () => {
  const { invalidRecords: _, ...read } = decodeHistoryBatch(deliveryOf(purge))
  expect(read).toEqual(purge.body)
  expect(asGolden({ purge: encodeHistoryBatch('celeriac.history', read) })).toEqual({ purge })
})
