// A module of tasks that writes in every way that is not a log line.
import { Celeriac } from 'celeriac'
import { z } from 'zod'

export const app = new Celeriac({
  broker: process.env.CELERIAC_AMQP_URL,
  prefix: process.env.CELERIAC_QUEUE_PREFIX,
})

process.emitWarning('an old feature is used')
process.once('SIGUSR2', () => {
  throw new Error('nobody catches this')
})

const notice = z.object({ type: z.string(), data: z.object({ run_id: z.string() }) })
app.task('tell', z.tuple([notice]), ([{ type, data }]) => process.stdout.write(`${type} ${data.run_id}\n`))
