import { dueTimesOf, scheduleSpecSchema } from '@celeriac/dag'
import { afterAll, expect, test } from 'vitest'
import { parseCalendarTimes, toCron } from '../../src/pages/schedules/calendar-times.ts'
import { whenText } from '../../src/pages/schedules/schedule-times.ts'
import { loadTexts } from '../../src/text/texts.ts'

afterAll(() => loadTexts('en'))

function listDueTimes(cron) {
  const times = dueTimesOf(scheduleSpecSchema.parse({ cron }), 0)
  let at = Date.UTC(2030, 0, 1)
  return Array.from({ length: 10 }, () => (at = times.next(at)))
}

test.each([
  '0 7 * * MON',
  '05 23 * * 1-5',
  '0 7 * * 0,6',
  '0 7 * * 5-7',
  '30 6 31 * *',
  '@weekly',
  '@monthly',
  '@daily',
])('the form writes %s back with the same due times', (cron) =>
  expect(listDueTimes(toCron(parseCalendarTimes(cron)))).toEqual(listDueTimes(cron)),
)

test.each([
  ['0 7 * * mon', 'every Monday at 07:00', '每周一 07:00'],
  ['30 18 * * 0,3', 'every Wednesday and Sunday at 18:30', '每周三和周日 18:30'],
  ['0 7 * * 1-5', 'Monday to Friday at 07:00', '周一至周五 07:00'],
  ['@daily', 'every day at 00:00', '每天 00:00'],
  ['0 6 15 * *', 'on day 15 of every month at 06:00', '每月 15 日 06:00'],
  ['5 * * * *', 'every hour at minute 5', '每小时的第 5 分钟'],
  ['*/15 * * * *', 'every 15 minutes', '每 15 分钟'],
  ...['*/7 * * * *', '0 7 1 * mon', '0 7 * * 1#2', '0 24 * * *'].map((cron) => [cron, cron, cron]),
])('%s reads "%s"', async (cron, en, zh) => {
  for (const [language, words] of Object.entries({ en, zh })) {
    await loadTexts(language)
    expect(whenText({ cron })).toBe(`${words} (UTC)`)
  }
})
