import { expect, test } from 'vitest'
import { drive, getAll, useAwaits } from './awaits-rig.ts'

test('coroutines run at once on two children, each with its own request, and survive a kill', async () => {
  const rig = await useAwaits('rabbitmq', { conf: { celeriac_async_concurrency: 200 } })
  await rig.start()
  const report = await drive(rig, 110, 'async')
  expect([report['exhaust']?.[0], report['second']?.[1], report['body']?.[1]]).toEqual(['FAILURE', '3', '7'])
  const own = "['visit-7', 'visit-7', 'visit', 'visit-7']"
  expect(report['visit-7']?.[1]).toBe(`[${own}, ${own}, ${own}]`)
  expect(report['visit-7']?.[2]).toContain('log visit-7 visit-7 leaves')
  expect(report['visit-70-sent']?.[1]).toBe("['visit-70', 'visit-70']")
  expect(new Set(rig.listAt('open').map(({ pid }) => pid)).size).toBe(2)

  const calls = await rig.sendMany('wait_late', 'killed', 20)
  for (const pid of new Set((await rig.waitAt('killed', 20)).map((call) => call.pid)))
    process.kill(pid, 'SIGKILL')
  await rig.waitAt('killed', 40)
  rig.open('killed')
  expect(await getAll(calls)).toEqual(calls.map(() => expect.any(Number)))
}, 300_000)
