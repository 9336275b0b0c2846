import { chain, chord } from '@celeriac/tasks'
import { expect, test } from 'vitest'
import { z } from 'zod'
import { recordedApp } from './recorded-app.ts'

const anything = z.tuple([]).rest(z.any())
const secret = 'geheim-4111'

async function sensitiveApp() {
  const recorded = await recordedApp()
  const { app } = recorded
  const fetch = app.task('fetch', anything, () => secret, { sensitive: true })
  const echo = app.task('echo', anything, (args) => args)
  const swap = app.task('swap', anything, (_, context) => context.replace(echo.s(secret)), {
    sensitive: true,
  })
  await recorded.startWorker()
  return { ...recorded, fetch, echo, swap }
}

test('the body of a chord is sensitive if one member is, whichever member ends last', async () => {
  const { app, fetch, echo, until, heard } = await sensitiveApp()
  const late = chain(echo.s('a'), echo.s(), echo.s())
  const call = await app.apply(chord([fetch.s(), late], echo.s()))
  expect(await call.get()).toEqual([[secret, [[['a']]]]])
  expect(await until(call, 'succeeded')).toMatchObject({ args: '(...)', result: '***' })
  expect(heard.text).not.toContain(secret)
})

test('the body of a chord without a sensitive member stays visible', async () => {
  const { app, echo, until } = await sensitiveApp()
  const call = await app.apply(chord([echo.s('a')], echo.s()))
  expect(await until(call, 'succeeded')).toMatchObject({ args: "[[['a']]]" })
})

test('the task that replaces a sensitive one is sensitive', async () => {
  const { swap, until, heard } = await sensitiveApp()
  const call = await swap.delay()
  expect(await call.get()).toEqual([secret])
  await until(call, 'succeeded')
  expect(heard.text).not.toContain(secret)
})

test('an errback that is sent the failure of a sensitive task is sensitive', async () => {
  const { app, echo, until, heard } = await sensitiveApp()
  const fail = app.task('fail', anything, () => Promise.reject(new Error(secret)), { sensitive: true })
  const { id } = await app.apply(
    fail.s().onError(echo.s().set({ taskId: 'errback' }), { takesFailure: true }),
  )
  const errback = app.result('errback')
  expect(await errback.get()).toMatchObject([
    { id, task: 'fail' },
    { exc_message: [secret] },
    expect.any(String),
  ])
  await until(errback, 'succeeded')
  expect(heard.text).not.toContain(secret)
})
