import { chain } from '@celeriac/tasks'
import { expect, it } from 'vitest'
import { z } from 'zod'
import { flowApp, listFailures } from '../failures/flow-app.ts'
import { listenToHistory } from '../history/recorded-app.ts'

const schema = z.object({ team: z.string(), pay: z.object({ card: z.string() }), note: z.string() })
const given = { team: 'a', pay: { card: 'hunter2' }, note: 'pay with hunter2' }
const tags = ({ team, pay, note }) => [team, pay.card.slice(0, 6), pay.card.toUpperCase(), note]
const waitThenFail = async (_, context) => {
  await context.sleep('nap', 1)
  throw new Error('no')
}

it.each([
  [{ sensitive: true }, { input: null, tags: [] }],
  [{ history: false }, { input: null, tags: [] }],
  [
    { history: { redact: ['card'] } },
    { input: { team: 'a', pay: { card: '***' }, note: 'pay with ***' }, tags: ['a'] },
  ],
])('with %j, no lookup, list, record or log shows a secret', async (options, shown) => {
  const { app, createApp, limitStore, connect, sendUnstamped, logs, startWorker, pass } = await flowApp({
    resultExtended: true,
  })
  const { heard } = await listenToHistory(await connect())
  const task = app.task('pay', schema, waitThenFail, { ...options, tags, durable: true })
  const calls = [await task.delay(given), await sendUnstamped('pay', Object.values(given))]
  const stranger = await createApp({ limitStore })
  const seen = []
  const look = async (state) => {
    for (const { id } of calls) {
      await expect.poll(() => app.findCall(id)).toMatchObject({ state, ...shown })
      seen.push(await stranger.findCall(id))
    }
    for await (const call of app.waiting()) seen.push(call)
    seen.push(await listFailures(app))
  }
  await look('queued')
  const { worker } = await startWorker()
  await pass(100)
  await look('waiting')
  await pass(1_500)
  await look('failed')
  await worker.stop()
  expect(await listFailures(app, { tag: 'hunter' })).toEqual([])
  expect(heard.records.some((record) => record.tags?.includes('a'))).toBe(shown.tags.length > 0)
  expect(JSON.stringify([seen, logs, heard.text])).not.toMatch(/hunter/i)
})

it.each([{}, { tags: ([value]) => [value] }])(
  'a call that gets a sensitive result shows no arguments (%#)',
  async (options) => {
    const { app, startWorker, pass } = await flowApp({ resultExtended: true })
    const secret = app.task('secret', z.tuple([]), () => 'hunter2', { sensitive: true })
    const use = app.task('use', z.tuple([z.string()]), () => 1, options)
    await startWorker()
    const [chained, alone] = [await app.apply(chain(secret.s(), use.s())), await use.delay('open')]
    await pass(100)
    expect(await app.findCall(chained.id)).toMatchObject({ state: 'succeeded', input: null, tags: [] })
    expect(await app.findCall(alone.id)).toMatchObject({ task: 'use', input: ['open'] })
  },
)
