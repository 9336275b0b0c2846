// A shop that takes orders in transactions, rolling back every third, or a worker that ships them.
import { Celeriac } from '@celeriac/queue'
import pg from 'pg'
import { z } from 'zod'

const [role, broker, prefix, url] = process.argv.slice(2)
const pool = new pg.Pool({ connectionString: url, max: 2 })
const app = new Celeriac({ broker, prefix, backend: 'disabled://', outbox: url })
const ship = app.task(
  'ship',
  z.tuple([z.int()]),
  async ([order]) => void (await pool.query('insert into shipped values ($1)', [order])),
  { ignoreResult: true },
)

async function takeOrders() {
  const tx = await pool.connect()
  for (;;) {
    await tx.query('begin')
    const { rows } = await tx.query('insert into orders default values returning id')
    await ship.applyAsync({ args: [rows[0].id], tx })
    await tx.query(rows[0].id % 3 === 0 ? 'rollback' : 'commit')
  }
}

await (role === 'worker' ? app.worker() : takeOrders())
