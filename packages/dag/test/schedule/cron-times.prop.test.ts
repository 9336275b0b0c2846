import { it } from 'vitest'
import { compareWithVixieCron } from './compare-with-vixie-cron.ts'

it('due times are those of Vixie cron on the days around a change of the clocks', () => {
  // Thousands, in every year: test/schedules/cron-times.slow.ts
  compareWithVixieCron(200, 'few')
})
