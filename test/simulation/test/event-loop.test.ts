import { setTimeout as sleep } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { EventLoop } from '../src/event-loop.ts'
import { Random } from '../src/random.ts'

test('an interval that a step has set ends with the simulation', async () => {
  const { setInterval: original } = globalThis
  const loop = new EventLoop(new Random(1))
  let ticks = 0
  loop.after(0, null, 'start', () => void setInterval(() => ticks++, 1).unref())
  await loop.run(1, () => false)
  await sleep(20)
  expect([loop.steps, ticks]).toEqual([1, 0])
  expect(globalThis.setInterval).toBe(original)
})
