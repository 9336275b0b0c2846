import { Celeriac } from 'celeriac'
import { z } from 'zod'

export const app = new Celeriac({ broker: process.env.CELERIAC_AMQP_URL ?? 'memory://' })

app.task('add', z.tuple([z.number(), z.number()]), ([x, y]) => x + y)
