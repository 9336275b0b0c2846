import type { DagPlan, JsonValue, PlanOperator, RunRecord, Store } from '@celeriac/core'
import { createAlgorithmCatalog } from '@celeriac/dag'
import type { CreateChildren } from '@celeriac/engine'
import { newId } from '@celeriac/runtime'
import { succeeded, type Script } from '@celeriac/testkit'
import { childCreator } from '@celeriac/workflows'
import { expect, vi } from 'vitest'
import { planOf, type EngineHarness } from '../engine-harness.ts'

export const patience = { timeout: 60_000, interval: 20 }

export const realCreator = (store: Store): CreateChildren =>
  childCreator({ store, algorithms: createAlgorithmCatalog([]), admission: { kick: () => {} } })

export async function register(
  store: Store,
  name: string,
  plan: DagPlan,
  maxActiveRuns: number | null = null,
) {
  await store.registerDag({ name, source: '', document: {}, plan, contentHash: newId(), maxActiveRuns })
}

/** A plan whose one operator, `call`, runs the DAG. */
export const calling = (dag: string, change: Partial<PlanOperator> = {}): DagPlan =>
  planOf({ call: [] }, () => ({
    algoName: '',
    executor: 'engine',
    wait: { kind: 'run', dag },
    params: { parameters: {} },
    ...change,
  }))

export const overItems = (list: readonly JsonValue[], tablePorts: number[] = []): Partial<PlanOperator> => ({
  forEach: { list, maxActive: null, tablePorts },
})

/** Waits until the run has this many children, and returns their ids in the order of their operator tasks. */
export async function childrenOf({ store }: EngineHarness, runId: string, count = 1): Promise<string[]> {
  await expect.poll(() => store.listChildRuns(runId), patience).toHaveLength(count)
  const heads = await Promise.all((await store.listChildRuns(runId)).map(({ id }) => store.findRunHead(id)))
  return heads
    .toSorted((a, b) => a!.parent!.ordinal - b!.parent!.ordinal || a!.parent!.attempt - b!.parent!.attempt)
    .map((head) => head!.id)
}

export const errorOf = ({ tasks }: RunRecord, ordinal = 0) => tasks[ordinal]!.error

/** A script whose attempts run until it is opened. */
export function gate(): { script: Script; open: () => void } {
  let open!: () => void
  const opened = new Promise<void>((resolve) => (open = resolve))
  return { script: () => opened.then(succeeded), open }
}

/** Waits until a resumed child is back in the queue, and admits it as a scheduler would. */
export async function admitResumed(harness: EngineHarness): Promise<void> {
  const { id, partition } = await vi.waitUntil(async () => {
    const { runs } = await harness.store.admitRuns({ maxActiveRuns: null, limit: 1, countOpenTo: 0 })
    return runs[0]
  }, patience)
  await harness.tell({ event: 'run.created', run_id: id }, partition)
}
