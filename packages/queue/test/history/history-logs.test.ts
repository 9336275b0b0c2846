import { expect, test } from 'vitest'
import { z } from 'zod'
import { recordedApp } from './recorded-app.ts'

test("a handler's log is recorded with its call, without secrets", async () => {
  const { app, startWorker, until, heard } = await recordedApp()
  const handler = ({ card }, ctx) => {
    ctx.logger.info({}, 'below the level')
    ctx.logger.warn({ step: 1, password: 'hunter2' }, `paying with ${card}`)
    ctx.logger.error({ err: new Error(`${card} is refused`) }, 'no luck')
  }
  const pay = app.task('pay', z.object({ card: z.string() }), handler, { history: { redact: ['card'] } })
  const hush = app.task('hush', z.object({ card: z.string() }), handler, { sensitive: true })
  await startWorker()
  const { log } = await until(await pay.delay({ card: '4111111111' }), 'succeeded')
  expect(log.lines).toMatchObject([
    { level: 'WARNING', text: 'paying with *** { step: 1, password: *** }' },
    { level: 'ERROR', text: expect.stringContaining('*** is refused') },
  ])
  const hidden = await until(await hush.delay({ card: '4111111111' }), 'succeeded')
  expect(hidden.log.lines.map(({ text }) => text)).toEqual(['***', '***'])
  expect(heard.text).not.toMatch(/4111111111|hunter2/)
})
