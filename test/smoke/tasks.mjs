import { Celeriac } from 'celeriac'
import { z } from 'zod'

// The test kit never connects to the address.
export const app = new Celeriac({ broker: process.env.CELERIAC_AMQP_URL ?? 'amqp://127.0.0.1:1' })

export const add = app.task('add', z.tuple([z.number(), z.number()]), ([x, y]) => x + y)
