import { FakeClock } from '@celeriac/testkit'
import { expect, test } from 'vitest'
import { aListener, anAttempt, aStartedExecutor } from './setup.ts'

test('a time limit leaves a command the grace of its connection before the process is killed', async () => {
  const clock = new FakeClock()
  const executor = await aStartedExecutor({ clock })
  const listener = aListener()
  const connections = { dbt: { kind: 'command', stop_grace_s: 20 } }
  const attempt = anAttempt({ do: 'hang' }, { connections, softTimeLimitS: 10, timeLimitS: 15 })
  const { outcome } = executor.run(attempt, listener)
  await listener.firstLine
  clock.advance(33_000)
  expect(await outcome).toMatchObject({ failure: { code: 'TASK_TIMED_OUT', details: { time_limit_s: 33 } } })
})
