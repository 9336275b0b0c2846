// Copied into a project that has the tasks-only package.
import { appendFileSync } from 'node:fs'
import { setTimeout as delay } from 'node:timers/promises'
import { Celeriac } from 'celeriac'
import { z } from 'zod'

const { APP_OPTIONS, EFFECT_LOG, VERSION } = process.env
const options = JSON.parse(APP_OPTIONS)
export const app = new Celeriac({ ...options, limitLease: 3 })

const log = (event, fields) =>
  appendFileSync(EFFECT_LOG, `${JSON.stringify({ event, pid: process.pid, at: Date.now(), ...fields })}\n`)

const schedules = Array.from({ length: 10 }, (_, index) => `tick${index}`)
const everySecond = { schedule: { every: 1 } }
for (const name of schedules) declareTick(name, VERSION === '3' ? {} : everySecond)
// The task outlives its schedule, so that a stray firing would show in the log.
declareTick('removed', VERSION === '1' ? everySecond : {})

function declareTick(name, declaration) {
  async function tick(_, { request }) {
    const fields = { name, id: request.id, due: Date.parse(request.headers.celeriac_due) }
    log('fired', fields)
    await delay(100)
    log('finished', fields)
  }
  app.task(name, z.object({}), tick, declaration)
}

app.task('charge', z.object({ order: z.int(), password: z.string() }), async ({ order }, { request }) => {
  await delay(100)
  const fails = VERSION === '1' && order % 3 === 0
  log(fails ? 'failed' : 'charged', { order, id: request.id })
  if (fails) throw new RangeError(`order ${order} was declined`)
})

app.task('double', z.tuple([z.int()]), ([value]) => 2 * value)

app.task(
  'onboard',
  z.tuple([]),
  async (_, ctx) => {
    const created = await ctx.step('create', () => (log('created'), 21))
    const form = await ctx.waitFor('form', { timeout: 3_600 })
    await ctx.sleep('pause', 0.1)
    return { form, score: await ctx.call('score', app.signature('double', { args: [created] })) }
  },
  { durable: true, isolation: 'process' },
)
