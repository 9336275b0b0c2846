import { expect, test } from 'vitest'
import { sharePause } from '../src/shared-pause.ts'

test('operators resume only when the last guard lets go', () => {
  const told: string[] = []
  const pause = sharePause({
    pauseOperators: (reason) => void told.push(reason),
    resumeOperators: () => void told.push('resumed'),
  })
  pause('disk').pauseOperators('full')
  pause('store').pauseOperators('unreachable')
  pause('disk').resumeOperators()
  pause('store').resumeOperators()
  expect(told).toEqual(['full', 'full; unreachable', 'unreachable', 'resumed'])
})
