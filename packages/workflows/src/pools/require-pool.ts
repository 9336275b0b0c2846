import { AppError, builtInPoolNames, type PoolStore } from '@celeriac/core'

export const poolNotFound = (pool: string): AppError =>
  new AppError(
    'NOT_FOUND_POOL',
    'no pool of this name is defined; `celeriac pools list` shows those that are',
    { details: { pool } },
  )

/** Refuses a submission to a misspelt pool, which would escape the limit of the pool that was meant. */
export async function requirePool(
  pool: string | undefined,
  store: Pick<PoolStore, 'listPools'>,
): Promise<void> {
  if (pool === undefined || builtInPoolNames.includes(pool)) return
  if (!(await store.listPools()).some(({ name }) => name === pool)) throw poolNotFound(pool)
}
