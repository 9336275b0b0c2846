import { initialLayout, type PartitionLayout } from '@celeriac/core'
import type { Operation, Statement } from '../database.ts'

const readLayout: Statement = {
  name: 'read_partition_layout',
  text: 'select count, counts from partition_layout where id = $1',
}

const countRuns: Statement = {
  name: 'count_runs_by_partition',
  // The list of states repeats the predicate of the partial index `runs_open`.
  text: `
    select partition, count(*)::int as "openRuns" from runs
    where state in ('queued', 'running', 'cancelling') group by partition`,
}

const claim: Statement = {
  name: 'claim_partition',
  text: `
    insert into partitions as p (id, epoch, owner, claimed_at) values ($1, 1, $2, now())
    on conflict (id) do update set epoch = p.epoch + 1, owner = excluded.owner, claimed_at = now()
    returning epoch`,
}

export const readPartitionLayout: Operation<'readPartitionLayout'> = async (database) => {
  const [layout = initialLayout] = await database.call<PartitionLayout>(readLayout, [1])
  return layout
}

export const setPartitionCount: Operation<'setPartitionCount'> = (database, count) => {
  return database.script(async (run) => {
    // No engine commits while this lock is awaited or held, so a caller that is frozen or cut off must lose it soon.
    await run(`set local lock_timeout = '5s'; set local idle_in_transaction_session_timeout = '3s'`)
    // Batches lock several of these rows in no fixed order, so locking them one by one could end in a deadlock.
    await run('lock table partitions in exclusive mode')
    const [before = initialLayout] = await run<PartitionLayout>(readLayout.text, [1])
    if (before.count === count) return before
    const counts = [...new Set([...before.counts, count])]
    await run(
      `insert into partition_layout (id, count, counts) values (1, $1, $2::smallint[])
       on conflict (id) do update set count = excluded.count, counts = excluded.counts`,
      [count, counts],
    )
    return { count, counts }
  })
}

export const countRunsByPartition: Operation<'countRunsByPartition'> = (database) => {
  return database.call(countRuns)
}

/**
 * Raises the partition's epoch. The update waits for every batch that holds the row FOR SHARE (see commit-batch.ts);
 * once it has returned, no batch of an earlier epoch can commit any more.
 */
export const claimPartition: Operation<'claimPartition'> = async (database, { partition, owner }) => {
  const [claimed] = await database.call<{ epoch: number }>(claim, [partition, owner])
  if (claimed === undefined) throw new Error('an upsert returned nothing')
  return claimed
}
