/** The durable tasks of the benchmark: called by the driver, run by `celeriac worker --import`. */
import { Celeriac } from '@celeriac/tasks'
import { z } from 'zod'
import { printMark, sampleMemory } from './marks.ts'

const serversSchema = z.object({ broker: z.string(), backend: z.string(), prefix: z.string() })

export function durableApp(servers: z.output<typeof serversSchema>) {
  const application = new Celeriac(servers)
  const steps = application.task(
    'bench.steps',
    z.tuple([z.int(), z.string().nullable()]),
    async ([count, event], ctx) => {
      let value = 0
      for (let index = 0; index < count; index++) value = await ctx.step(`step-${index}`, () => index + 1)
      if (event !== null) {
        await ctx.step('mark', printMark)
        await ctx.waitFor(event, { timeout: 3_600 })
      }
      return value
    },
    { durable: true },
  )
  const sleep = application.task('bench.sleep', z.tuple([]), (_, ctx) => ctx.sleep('day', 86_400), {
    durable: true,
  })
  return { application, steps, sleep, mark: application.task('bench.mark', z.tuple([]), printMark) }
}

// oxlint-disable-next-line node/no-process-env -- the configuration of this program
const servers = process.env['BENCH_DURABLE_SERVERS']
if (servers !== undefined) setInterval(sampleMemory, 250).unref()
/** Null in the driver, which makes its own. */
export const app =
  servers === undefined ? null : durableApp(serversSchema.parse(JSON.parse(servers))).application
