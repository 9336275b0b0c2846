// The plain tasks in the pictures of the console.
import { setTimeout as sleep } from 'node:timers/promises'
import { Celeriac } from 'celeriac'
import { z } from 'zod'

// `standalone` runs them on its own broker.
export const app = new Celeriac({ broker: 'amqp://127.0.0.1' })

const anOrder = z.object({ order: z.int() })

app.task('billing.charge', anOrder, async ({ order }) => {
  await sleep(order % 170)
  if (order % 5 === 0) throw new Error('the payment provider is unreachable')
  return { charged: (order % 90) + 0.99 }
})

app.task('mail.send_receipt', anOrder, () => sleep(20, 'sent'))
