import { Celeriac } from 'celeriac'
import { z } from 'zod'

// The embedded platform runs these tasks on its own broker, and never connects to this address.
export const app = new Celeriac({ broker: process.env.CELERIAC_AMQP_URL ?? 'amqp://127.0.0.1:1' })

app.task('add', z.tuple([z.number(), z.number()]), ([x, y]) => x + y)
