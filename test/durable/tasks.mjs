import { randomUUID } from 'node:crypto'
import { appendFileSync, existsSync } from 'node:fs'
import { setTimeout as delay } from 'node:timers/promises'
import { Celeriac, group } from 'celeriac'
import { z } from 'zod'
import { mix, runWorkflow } from './workflow.mjs'

const { APP_OPTIONS, EFFECT_LOG, VERSION } = process.env
// The second version renames steps, and the test does not wait for a third.
export const app = new Celeriac({ ...JSON.parse(APP_OPTIONS), waitForNewerWorker: 0 })

const append = (line) => appendFileSync(EFFECT_LOG, `${JSON.stringify({ ...line, pid: process.pid })}\n`)

function requireRepair() {
  if (!existsSync(`${EFFECT_LOG}.repaired`)) throw new Error('not repaired yet')
}

async function runLogged([flow, plan], ctx) {
  const execution = randomUUID()
  const log = (event, fields) => append({ event, flow, execution, ...fields })
  // Every outcome names the execution that produced it, so the log shows which run of a step was recorded.
  async function step(name, compute) {
    try {
      const { value, author } = await ctx.step(name, async ({ key }) => {
        log('ran', { name, key })
        await delay((flow + 13 * name.charCodeAt(name.length - 1)) % 30)
        try {
          return { value: compute(), author: execution }
        } catch (cause) {
          throw new Error(`${cause.message} by ${execution}`, { cause })
        }
      })
      log('answered', { name, author })
      return value
    } catch (error) {
      // A worker that looks ahead for renamed steps runs none, and its errors have no author.
      const [, author] = error.message.split(' by ')
      if (author !== undefined) log('answered', { name, author })
      throw error
    }
  }
  log('began', { version: Number(VERSION) })
  const values = await runWorkflow(plan, {
    ctx,
    flow,
    version: Number(VERSION),
    log,
    step,
    requireRepair,
    group: (members) => group(...members),
    child: (task, ...args) => app.signature(task, { args: [flow, ...args] }),
    choose: (name, branch) => (log('chose', { name, branch }), branch),
  })
  log('ended', { values })
  return values
}

app.task('workflow', z.tuple([z.int(), z.array(z.any())]), runLogged, { durable: true })

app.task('node.child', z.tuple([z.int(), z.string(), z.int(), z.int()]), ([flow, name, value, salt], ctx) => {
  append({ event: 'child', flow, name, id: ctx.request.id })
  if (salt < 0) throw new Error('the child fails')
  return mix(value, salt)
})

app.task('member', z.tuple([z.int(), z.int(), z.boolean()]), ([chord, member, isBroken]) => {
  append({ event: 'member', chord, member })
  if (isBroken) requireRepair()
  return mix(chord, member)
})

app.task('body', z.tuple([z.array(z.int()), z.int()]), ([values, chord]) => {
  append({ event: 'body', chord, values })
})
