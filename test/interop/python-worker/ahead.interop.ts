import { test } from 'vitest'
import { useAhead } from './ahead-rig.ts'

test('calls that were sent ahead go to another child when the call before them is long, or ends its child', async () => {
  const { start, provoke, expectEachOnce, letGo } = await useAhead('rabbitmq', 'late')
  await start('-c', '2')
  await provoke('wait')
  await expectEachOnce()
  letGo()
  await provoke('exit')
  await expectEachOnce()
}, 300_000)
