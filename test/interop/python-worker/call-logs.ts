import { expect, vi } from 'vitest'
import { useKeyed } from './keyed-rig.ts'
import { patiently, recordHistory } from './probe-rig.ts'

/** Calls that run side by side each show their own progress and log, without secrets. The worker stays for further checks. */
export async function checkCallLogs(pool: string) {
  const rig = await useKeyed('redis')
  const { app, names, start, open } = rig
  const { records } = await recordHistory(names)
  await start('one', '-P', pool)
  const find = (id: string, state: string) =>
    records.findLast((each) => each.id === id && each.state === state)
  const texts = (id: string, state: string) => find(id, state)?.log?.lines.map(({ text }) => text)
  const send = (task: string, taskId: string, ...args: string[]) =>
    app.sendTask(task, [taskId, ...args], {}, { taskId })
  const talkers = pool === 'solo' ? ['a'] : ['a', 'b']
  for (const id of talkers) await send('talk', id, '4111111111')
  for (const id of talkers)
    await vi.waitFor(() => {
      expect(texts(id, 'running')).toEqual([`${id} pays with ***`])
      expect(find(id, 'running')?.result).toBe("{'current': 40, 'total': 100, 'card': '***'}")
    }, patiently)
  open('talk')
  await send('talk', 'flood', '4111111111', 'flood')
  await send('whisper', 'hush')
  await send('echo', 'silent')
  if (pool !== 'gevent') await send('talk_async', 'awaited')
  if (pool === 'prefork') await send('talk', 'crash', '4111111111', 'exit')
  await vi.waitFor(() => {
    for (const id of talkers)
      expect(texts(id, 'succeeded')).toEqual([`${id} pays with ***`, `${id} has found {'card': ***`])
    expect(find('flood', 'succeeded')?.log?.count).toBe(5_002)
    expect(texts('flood', 'succeeded')).toEqual(Array.from({ length: 500 }, (_, at) => String(4_500 + at)))
    expect(texts('hush', 'succeeded')).toEqual(['***'])
    expect(find('silent', 'succeeded')).not.toHaveProperty('log')
    if (pool !== 'gevent') expect(texts('awaited', 'succeeded')).toEqual(['awaited'])
    if (pool === 'prefork') expect(texts('crash', 'failed')).toHaveLength(2)
  }, patiently)
  expect(JSON.stringify(records)).not.toContain('4111111111')
  return rig
}
