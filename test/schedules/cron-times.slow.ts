import { it } from 'vitest'
import { compareWithVixieCron } from '../../packages/dag/test/schedule/compare-with-vixie-cron.ts'

it('due times of 5,000 expressions are those of Vixie cron around the changes of the clocks since 2010', () => {
  compareWithVixieCron(5_000, 'all')
})
