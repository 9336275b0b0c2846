import { expect, test } from 'vitest'
import { useTurns } from './turns-rig.ts'

test('one of two workers runs the scheduler class, and the other goes on where a killed one has stopped', async () => {
  const rig = await useTurns('rabbitmq', ['-S', 'turns:Scheduler'])
  await Promise.all([rig.start('one'), rig.start('two')])
  const first = await rig.findHolder()
  await rig.playTurn()
  await rig.waitForLines('ran', 1)
  await rig.findHolder()
  expect(new Set(rig.read('passes').map(([name]) => name))).toEqual(new Set([first.name]))

  first.worker.child.kill('SIGKILL')
  await first.worker.closed
  await rig.playTurn()
  const second = await rig.findHolder()
  second.worker.child.kill('SIGTERM')
  expect(await second.worker.closed).toBe(0)
  expect(rig.listFired()).toEqual([1, 2])
  expect(rig.read('signals')).toEqual([
    [first.name, 'beat_init'],
    [first.name, 'beat_embedded_init'],
    [second.name, 'beat_init'],
    [second.name, 'beat_embedded_init'],
    [second.name, 'close'],
  ])
}, 300_000)
