import { expect, test } from 'vitest'
import { readDocument } from '../../src/document/document.ts'
import { readForm, writeForm } from '../../src/pages/schedules/document-schedule.ts'

const cron = '0 6 * * *'

test.each([
  [{}, { kind: 'cron', cron }, { cron, timezone: 'Europe/Berlin' }],
  [{ schedule: '@daily' }, { cron }, { cron, timezone: 'UTC' }],
  [{ schedule: '@daily', tz: 'Asia/Tokyo' }, { cron }, { cron, timezone: 'Asia/Tokyo' }],
  [{ schedule: { cron, tz: 'Asia/Tokyo' } }, { timezone: 'UTC' }, { cron, timezone: 'UTC' }],
  [
    { schedule: { cron, after: 'previous', parameters: { a: 1 } } },
    { kind: 'every' },
    { every: '1h', after: 'previous', parameters: { a: 1 } },
  ],
  [{ schedule: { after: [{ dag: 'a' }] } }, { overlap: 'skip' }, { after: [{ dag: 'a' }], overlap: 'skip' }],
  [{ schedule: { cron, start_paused: true } }, { kind: 'after' }, undefined],
] as const)('in Berlin, %j changed by %j has the schedule %j', (data, change, schedule) => {
  const document = readDocument(data)
  expect(writeForm(document, readForm(document, 'Europe/Berlin'), change).data['schedule']).toEqual(schedule)
})
