import { FakeClock } from '@celeriac/testkit'
import { expect, test } from 'vitest'
import { Loop } from '../src/loop.ts'

test('each pass says how long the next one waits', () => {
  const clock = new FakeClock(0)
  const times: number[] = []
  new Loop().start(clock, 5, () => 10 * times.push(clock.now()))
  clock.advance(60)
  expect(times).toEqual([5, 15, 35])
})

test('a slow pass is not overtaken, a stop waits for it, and none follows', async () => {
  const clock = new FakeClock()
  const loop = new Loop()
  const passes: ((pauseMs: number) => void)[] = []
  loop.start(clock, 1, () => new Promise((resolve) => passes.push(resolve)))
  clock.advance(100)
  const stopped = loop.stop()
  expect(await Promise.race([stopped, Promise.resolve('waiting')])).toBe('waiting')
  passes[0]!(1)
  await stopped
  clock.advance(100)
  expect(passes).toHaveLength(1)
})
