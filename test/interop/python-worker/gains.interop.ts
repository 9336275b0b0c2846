import { randomUUID } from 'node:crypto'
import type { HistoryRecord } from '@celeriac/contracts/messages'
import { planRetry } from '@celeriac/queue/failures'
import { expect, test, vi } from 'vitest'
import { useGains } from './gains-rig.ts'
import { patiently, recordHistory } from './probe-rig.ts'

test('two workers share limits and beat entries, and a call that is lost with one is retried whole', async () => {
  const { app, names, start, read, go, waitForLines, waitForLimited } = await useGains('redis')
  const { records, broker } = await recordHistory(names)
  const [one, two] = await Promise.all([start('one', '-B', '-c', '2'), start('two', '-B', '-c', '2')])
  const get = (id: string) => app.result(id).get({ timeout: 120 })

  await app.sendTask('send_canvas')
  await app.sendTask('hold', ['default'])
  await waitForLines('holds', 2)
  await app.sendTask('hold', ['named'], { tenant: 'acme' }, { taskId: 'named' })
  await waitForLimited(3)
  go()
  expect([await get('joined'), await get('named'), await get('pickled')]).toEqual([['a', 'b'], 'named', 'p'])
  const byTenant = (isAcme: boolean) => read('holds').filter((line) => (line[2] === 'acme') === isAcme)
  expect(byTenant(true).map(([step]) => step)).toEqual([1, 2, 3].flatMap(() => ['start', 'end']))
  expect(byTenant(false).map(([step]) => step)).toEqual([1, 2, 3, 4].flatMap(() => ['start', 'end']))
  expect(JSON.stringify(read('holds'))).not.toContain('celeriac_limits')
  for (const kind of ['a', 'a', 'b']) await app.sendTask('rare', ['acme'], { kind })
  await waitForLimited(1)

  await waitForLines('ticks', 3)
  const ticks = read('ticks')
  expect(new Set(ticks.map(([due]) => due)).size).toBe(ticks.length)
  expect(ticks[0]?.slice(1)).toEqual([[1], { b: 2 }, 'urgent.t', [50, null], 'x'])
  const findTick = () => records.find(({ name, state }) => name === 'tick' && state === 'succeeded')
  await vi.waitFor(() => expect(findTick()?.scheduled_at).toBeTypeOf('number'), patiently)
  const [lines] = (
    await app.control.inspect.registered({ items: ['schedule'], limit: 1, timeout: 120 })
  ).values()
  expect(lines?.filter((line) => line.includes('schedule='))).toEqual([
    'echo [schedule=0 9 1-7 * +1 Europe/Berlin (echo)]',
    'tick [schedule=every 1s (often)]',
  ])

  await app.sendTask('send_doomed')
  const findStart = () => records.find(({ id, state }) => id === 'doomed' && state === 'running')
  await vi.waitFor(() => expect(findStart()).toHaveProperty('message.body'), patiently)
  const { worker, queue = null, message } = findStart() as HistoryRecord
  ;(worker === 'one@test' ? one : two).child.kill('SIGKILL')
  const lost = {
    taskId: 'doomed',
    name: 'doomed',
    state: 'failed',
    source: 'record',
    reason: 'worker_silent',
  }
  const plan = planRetry(
    { ...lost, queue, rootId: null, parentId: null, message: JSON.stringify(message) },
    {},
    '',
  )
  await broker.publish([plan.toMessage(randomUUID(), Date.now())])
  await waitForLines('kept', 2)
  const seen = ['x', [900, null]]
  expect(Object.fromEntries(read('kept'))).toEqual({ callback: seen, chain: seen })
}, 300_000)
