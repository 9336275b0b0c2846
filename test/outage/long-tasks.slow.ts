// This shows that the first test of long-tasks.outage.ts can fail.
import { expect, onTestFinished, test } from 'vitest'
import { aRun, executions, finished, startImpatientFleet, tooLongS } from './long-operators.ts'

test('without the hand-over the broker takes a long operator back, and it is executed again', async () => {
  const fleet = await startImpatientFleet(2, 1_799)
  onTestFinished(() => fleet.destroy())
  const id = await aRun(fleet, tooLongS)
  await expect.poll(() => executions(fleet, id)).toHaveLength(2)
  expect(await finished(fleet, id)).toEqual({ state: 'succeeded', operators: [{ attempt: 1 }] })
})
