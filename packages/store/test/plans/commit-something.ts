import { expect } from 'vitest'
import type { RunHead, Store } from '@celeriac/core'

/** An engine's batch that touches every table it can. */
export async function commitSomething(store: Store, runId: string): Promise<unknown> {
  const run = await store.findRun(runId)
  if (run === null) throw new Error('the fixture has no such run')
  const head: RunHead = { ...run.head, version: run.head.version + 1 }
  const task = run.tasks[1]
  if (task === undefined) throw new Error('the fixture has no such task')
  const outcome = await store.commitBatch({
    fences: [{ partition: head.partition, epoch: 1 }],
    heads: [{ fromVersion: run.head.version, head }],
    tasks: [
      {
        runId: head.id,
        fromState: task.state,
        fromAttempt: 0,
        task: { ...task, state: 'skipped', finishedAt: 1 },
      },
    ],
    attempts: [
      {
        runId: head.id,
        ordinal: 0,
        attempt: {
          attempt: 1,
          attemptId: 'a',
          outcome: 'failed',
          startedAt: 1,
          finishedAt: 2,
          worker: 'w',
          error: null,
        },
      },
    ],
    deployments: [{ runId: head.id, ordinal: 0, attempt: 1, deployment: { name: 'model-1' } }],
  })
  expect(outcome).toEqual({ kind: 'committed' })
  return outcome
}
