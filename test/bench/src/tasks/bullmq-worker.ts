/** A BullMQ worker of no-op jobs. Its arguments are the Redis URL, the key prefix and the concurrency. */
import { Worker } from 'bullmq'
import { printMark } from './marks.ts'

const [url = '', prefix = '', concurrency = '1'] = process.argv.slice(2)
const worker = new Worker('bench', async ({ name }) => (name === 'mark' ? printMark() : null), {
  connection: { url },
  prefix,
  concurrency: Number(concurrency),
})
process.once('SIGTERM', () => {
  void worker.close().then(() => process.exit(0))
})
