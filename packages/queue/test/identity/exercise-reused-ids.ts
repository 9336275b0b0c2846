import { chain, chord, group } from '@celeriac/tasks'
import { expect } from 'vitest'
import { z } from 'zod'

const wait = { timeout: 30 }

/** Declares its tasks, and checks that each handle reports its own call. `start` provides a worker. */
export async function exerciseReusedIds(app, start: () => Promise<unknown>, hasChords = true) {
  const say = app.task('say', z.tuple([z.string()]), ([text], context) => {
    if (text === 'fail') throw new Error('failed as told')
    if (text === 'retry') context.retry({ args: ['retried'], countdown: 0, options: { headers: {} } })
    if (text === 'replace') context.replace(chain(say.si('step'), say.si('replaced')))
    if (text === 'fan out') context.replace(chord([say.si('member')], say.si('joined')))
    return text
  })
  await start()
  const call = (text: string, taskId = 'x') => say.applyAsync({ args: [text], taskId })
  const get = async (sent) => (await sent).get(wait)
  const last = (text: string) => say.si(text).set({ taskId: 'x' })

  const first = await call('first')
  expect([await get(first), await get(call('second'))]).toEqual(['first', 'second'])
  const failed = await call('fail')
  await expect(get(failed)).rejects.toThrow('failed as told')
  expect([await failed.status(), await get(first)]).toEqual(['FAILURE', 'first'])
  expect([await get(call('retry')), await get(call('replace'))]).toEqual(['retried', 'replaced'])
  expect(await get(app.apply(chain(say.si('step'), last('chained'))))).toBe('chained')
  await expect(get(app.apply(chain(say.si('fail'), last('unreached'))))).rejects.toThrow('failed as told')
  expect(await get(app.apply(group(say.si('a'), last('b')), { headers: { own: 1 } }))).toEqual(['a', 'b'])
  if (hasChords) {
    expect(await get(app.apply(chord([say.si('a')], last('body'))))).toBe('body')
    expect([await get(call('fan out')), await get(call('fan out'))]).toEqual(['joined', 'joined'])
  }
  const newest = await call('newest')
  // Only a shared backend can be cleared before the call is sent.
  if (!hasChords) await get(newest)
  expect([await get(app.result('x')), await get(first)]).toEqual(['newest', 'first'])

  const overwritten = await call('fail', 'y')
  await expect(get(overwritten)).rejects.toThrow('failed as told')
  expect([await get(call('fixed', 'y')), await overwritten.status()]).toEqual(['fixed', 'FAILURE'])
  await overwritten.forget()
  expect(await overwritten.status()).toBe('PENDING')

  const together = await app.applyMany(['a', 'b', 'c'].map((text) => say.si(text).set({ taskId: 'z' })))
  expect(await Promise.all(together.map(get))).toEqual(['a', 'b', 'c'])
  await expect.poll(() => get(app.result('z'))).toBe('c')
}
