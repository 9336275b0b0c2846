import { Celeriac, Decimal } from 'celeriac'
import { z } from 'zod'

const env = z.object({ CELERIAC_TASK_BROKER_URL: z.string(), DATABASE_URL: z.string() }).parse(process.env)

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
