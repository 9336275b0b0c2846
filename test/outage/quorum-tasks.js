// The application of `quorum-host.slow.ts`.
import { setTimeout } from 'node:timers/promises'
import { Celeriac } from 'celeriac'
import { z } from 'zod'

const { CELERIAC_AMQP_URL: broker = '', CELERIAC_DATABASE_URL: backend = '' } = process.env

export const app = new Celeriac({ broker, backend })

let running = 0
app.task('double', z.tuple([z.number()]), ([value]) => value * 2)
app.task(
  'alone',
  z.tuple([]),
  async () => {
    const together = ++running
    await setTimeout(20)
    running--
    return together
  },
  { concurrency: { max: 1 } },
)
