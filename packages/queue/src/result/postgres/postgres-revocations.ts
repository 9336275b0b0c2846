import { createHash } from 'node:crypto'
import type { TaskResultStore } from '@celeriac/core'
import type { Revocation, RevocationScope, RevocationStore } from '../result-backend.ts'

const pageSize = 1_000

/** Hashes keep a key within the length of a task id, and sort alike in every collation. */
const hashOf = (text: string): string => createHash('sha256').update(text).digest('hex').slice(0, 32)

/** Revocations are rows among the results, under keys of their own and with their own expiry. */
export function postgresRevocations(
  started: () => TaskResultStore,
  { prefix, keepMs }: RevocationScope,
): RevocationStore {
  const keyPrefix = `revocation${hashOf(prefix)}`
  const keyOf = (id: string): string => keyPrefix + hashOf(id)
  const decode = ({ meta }: { readonly meta: string }): Revocation => JSON.parse(meta) as Revocation
  const write = async (revocations: readonly Revocation[], expiresMs: number | null): Promise<void> => {
    const byKey = new Map(revocations.map((each) => [keyOf(each.id), JSON.stringify(each)]))
    const rows = [...byKey].map(([taskId, meta]) => ({ taskId, meta }))
    await started().storeTaskRevocations?.({ rows, expiresMs })
  }
  return {
    add: (revocations) => write(revocations, keepMs),
    // The rows expire now, and are deleted with the expired results.
    remove: (spent) => write(spent, 0),
    async find(id) {
      const [row] = await started().findTaskResults([keyOf(id)])
      return row === undefined ? null : decode(row)
    },
    async *pages() {
      const last = keyPrefix + 'f'.repeat(32)
      for (let after: string | undefined = keyPrefix; after !== undefined;) {
        const rows: readonly { readonly taskId: string; readonly meta: string }[] =
          (await started().listTaskRevocations?.({ after, last, limit: pageSize })) ?? []
        yield rows.map(decode)
        after = rows[pageSize - 1]?.taskId
      }
    },
  }
}
