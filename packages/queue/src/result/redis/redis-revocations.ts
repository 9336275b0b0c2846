/**
 * Revocations are a sorted set, scored by their time. A member is the id behind one letter: `r` if its calls are revoked,
 * `p` if they are replaced. An id has one member at most.
 */
import type { Revocation, RevocationStore } from '../result-backend.ts'
import type { ResultClient } from './redis-scripts.ts'

const pageSize = 1_000

export function redisRevocations(
  key: string,
  keepMs: number | null,
  call: <Reply>(work: (client: ResultClient) => Promise<Reply>) => Promise<Reply>,
): RevocationStore {
  return {
    async add(revocations) {
      for (let from = 0; from < revocations.length; from += pageSize) {
        const fields = revocations
          .slice(from, from + pageSize)
          .flatMap(({ id, at, isReplaced }) => [isReplaced ? 'p' : 'r', id, String(at)])
        await call((client) => client.celeriacAddRevocations(key, keepMs ?? 0, fields))
      }
    },
    async remove(spent) {
      const fields = spent.flatMap(({ id, at, isReplaced }) => [(isReplaced ? 'p' : 'r') + id, String(at)])
      await call((client) => client.celeriacRemoveRevocations(key, fields))
    },
    async find(id) {
      const [revoked, replaced] = await call((client) => client.zmscore(key, `r${id}`, `p${id}`))
      const score = revoked ?? replaced ?? null
      return score === null ? null : { id, at: Number(score), isReplaced: score !== revoked }
    },
    async *pages() {
      let cursor = '0'
      do {
        const [next, flat] = await call((client) => client.zscan(key, cursor, 'COUNT', pageSize))
        const page: Revocation[] = []
        for (let index = 0; index < flat.length; index += 2) {
          const member = flat[index] ?? ''
          page.push({ id: member.slice(1), at: Number(flat[index + 1]), isReplaced: member[0] === 'p' })
        }
        yield page
        cursor = next
      } while (cursor !== '0')
    },
  }
}
