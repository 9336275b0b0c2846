import { randomUUID } from 'node:crypto'
import { startInstallation } from '../installation.ts'
import type { GrowthSubject } from '../subject.ts'

const revokedIds = 10_000
const idsPerCommand = 2_000

export const subject: GrowthSubject = {
  of: `workers that join one which knows ${revokedIds} revoked ids`,
  cost: 'MB of questions and answers',
  sizes: [3, 6, 12],
  async prepare(surroundings) {
    const { topology, app, growTo } = await startInstallation(surroundings)
    let bytes = 0
    const grow = async (workers: number): Promise<void> => {
      await growTo(
        workers,
        (exchange, size) => void (bytes += exchange === topology.eventExchange ? 0 : size),
      )
      // A worker that answers this has dealt with all commands before it.
      await app.control.ping({ limit: workers, timeout: 60 })
    }
    await grow(1)
    for (let sent = 0; sent < revokedIds; sent += idsPerCommand)
      await app.control.revoke(Array.from({ length: idsPerCommand }, () => randomUUID()))
    await grow(1)
    return async (size) => {
      await grow(size + 1)
      return { cost: bytes / 1e6 }
    }
  },
}
