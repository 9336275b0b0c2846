/** One checkout's side of a comparison. It has a process of its own, so that neither collects the other's garbage. */
import { on } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { subjects } from './subjects.ts'

const [name = '', checkout = ''] = process.argv.slice(2)
const subject = subjects[name]
if (subject === undefined) throw new Error(`there is no subject ${name}`)
const requests = on(process, 'message', { close: ['disconnect'] })
const dataDir = await mkdtemp(join(tmpdir(), 'celeriac-bench-'))
const cleanUps = [() => rm(dataDir, { recursive: true, force: true })]
try {
  const turn = await subject.prepare({
    checkout,
    dataDir,
    amqpUrl: process.env['TEST_AMQP_URL'] ?? '',
    databaseUrl: process.env['TEST_DATABASE_URL'] ?? '',
    redisUrl: process.env['TEST_REDIS_URL'] ?? '',
    python: process.env['CELERIAC_PYTHON'] ?? 'python3',
    nodeOptions: [],
    defer: (cleanUp) => void cleanUps.unshift(cleanUp),
  })
  if (process.connected) process.send?.({})
  while ((await requests.next()).done !== true) process.send?.(await turn())
} finally {
  for (const cleanUp of cleanUps) await cleanUp()
}
