import { createLogger } from '@celeriac/runtime'
import { Celeriac } from '@celeriac/tasks'
import { onTestFinished } from 'vitest'
import { z } from 'zod'
import { describeDurableCall } from '../../src/durable/describe-call.ts'
import { createTestQueue } from '../../src/testing/index.ts'

export async function setup(handler, options = {}) {
  const app = new Celeriac({ broker: 'memory://' })
  const ran: unknown[] = []
  const code = { handler }
  const schema = z.object({ id: z.any().optional(), password: z.string().optional() })
  const run = (args, ctx) =>
    code.handler({ ...ctx, ...args, note: (name) => ctx.step(name, () => (ran.push(name), name)) })
  const flow = app.task('flow', schema, run, { durable: true, ...options })
  const double = app.task('double', z.tuple([z.number()]), ([value]) => {
    if (value < 0) throw new RangeError('negative')
    return 2 * value
  })
  const logs: string[] = []
  const logger = createLogger({
    service: 'worker',
    level: 'warn',
    destination: { write: (line) => logs.push(line) },
  })
  const queue = await createTestQueue(app, { concurrency: 1, logger })
  onTestFinished(() => queue.stop())
  const { limits } = await app.forWorker()
  /** Runs a call up to its first wait. */
  const start = async (kwargs = {}, more = {}) => {
    const result = await flow.applyAsync({ kwargs, ...more })
    await queue.advance(0)
    return result
  }
  const finish = async (kwargs = {}) => (await start(kwargs)).get()
  const describe = ({ id }) => describeDurableCall(limits.journal, id)
  return { app, flow, double, queue, limits, logs, ran, code, start, finish, describe }
}

export const fail = (message) => () => Promise.reject(new RangeError(message))
