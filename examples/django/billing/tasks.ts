import { Celeriac, Decimal } from 'celeriac'
import { createClient } from 'celeriac/client'
import { z } from 'zod'

const env = z
  .object({
    CELERIAC_TASK_BROKER_URL: z.string(),
    DATABASE_URL: z.string(),
    CELERIAC_SERVER: z.string().default('http://127.0.0.1:8780'),
    CELERIAC_API_TOKEN: z.string().optional(),
  })
  .parse(process.env)

export const app = new Celeriac({
  broker: env.CELERIAC_TASK_BROKER_URL,
  backend: `django+${env.DATABASE_URL}`,
  resultExtended: true,
  defaultQueue: 'typescript',
  routes: { 'shop.*': { queue: 'python' } },
})

/** Python's Decimal arrives as exact text. */
const money = z.string().regex(/^\d+(\.\d{1,2})?$/)

function addTax(amount: string): string {
  const [units = '', fraction = ''] = amount.split('.')
  const cents = (BigInt(units + fraction.padEnd(2, '0')) * 119n + 50n) / 100n
  return `${cents / 100n}.${String(cents % 100n).padStart(2, '0')}`
}

export const quote = app.task('billing.quote', z.object({ amount: money }), ({ amount }) => {
  if (Number(amount) > 10_000) throw new RangeError('orders above 10,000 need a manual quote')
  return Decimal.parse(addTax(amount))
})

export const issueInvoice = app.task(
  'billing.issue_invoice',
  z.object({ order_id: z.uuid(), amount: money, placed_at: z.coerce.date() }),
  async ({ order_id, amount, placed_at }) => {
    const due = new Date(placed_at.getTime() + 14 * 86_400_000)
    const invoice = { total: addTax(amount), due: due.toISOString() }
    await app.sendTask('shop.attach_invoice', [order_id, invoice])
    return invoice
  },
)

const platform = createClient({ server: env.CELERIAC_SERVER, token: env.CELERIAC_API_TOKEN })
const decisionSchema = z.object({ approved: z.boolean() })

/** Trains a model on past orders, and promotes it if somebody approves within a week. */
export const releaseModel = app.task(
  'billing.release_model',
  z.object({}),
  async (_, ctx) => {
    const dataset = z.int().parse(await ctx.call('export', app.signature('shop.export_orders')))

    const candidate = await ctx.step('train', async ({ key }) => {
      // If the worker dies here, the key leads the next one to the same training.
      const { task_id } = await platform.train(
        {
          algorithm: 'logistic_regression',
          dataset,
          target: 'returned',
          split: 0.2,
          deploy: { name: 'returns' },
        },
        { idempotencyKey: key },
      )
      const { result, error } = await platform.waitForTask(task_id, { signal: ctx.signal })
      if (!result?.model) throw new Error(`the training ${task_id} failed: ${error?.message}`)
      return { version: result.model.version, metrics: result.metrics }
    })

    await ctx.step('ask', () => ctx.updateState('AWAITING_APPROVAL', candidate))
    const decision = await ctx.waitFor(`decision:${ctx.request.id}`, { timeout: 7 * 86_400 })
    if (decision === null || !decisionSchema.parse(decision).approved)
      return { ...candidate, promoted: false }

    await ctx.step('promote', () => platform.promoteModel('returns', { version: candidate.version }))
    return { ...candidate, promoted: true }
  },
  { durable: true },
)

/** Python sends the event through this task. It returns false if the release already has a decision. */
export const decideRelease = app.task(
  'billing.decide_release',
  decisionSchema.extend({ release_id: z.uuid() }),
  ({ release_id, approved }) => app.emit(`decision:${release_id}`, { approved }),
)
