import { isFinalRunState, skipFault, type RunRecord, type Store } from '@celeriac/core'
import { runMessage, type RunEvent } from '@celeriac/engine'
import { Approvers } from './flows/approvers.ts'
import { attemptName } from './invariants/change.ts'
import { sequelOf } from './reuse.ts'
import { SimProcess } from './sim-process.ts'
import type { PlannedRun, Workload } from './workload.ts'
import type { World } from './world.ts'

const retryMs = 500
const pollMs = 1_000

/** Submits, cancels, skips and reruns as the API does: what was not confirmed is asked for again. */
export class Users {
  readonly #world: World
  readonly #process: SimProcess
  readonly #store: Store
  readonly #broker: ReturnType<World['connect']>
  readonly #workload: Workload
  #open: number
  /** When the broker took the cancel of a run. */
  readonly cancelledAt = new Map<string, number>()
  /** Runs whose rerun was asked for, with the version that it was asked of. */
  readonly rerunOf = new Map<string, number>()

  constructor(world: World, workload: Workload) {
    this.#world = world
    this.#workload = workload
    this.#process = new SimProcess(world.loop, 'users')
    this.#store = world.storeFor(this.#process, { databaseCutUntil: 0 })
    this.#broker = world.connect(this.#process)
    this.#open = workload.runs.length
    if (workload.dags === undefined) return
    for (const [name, plan] of workload.dags) {
      world.database.registerDag({ name, source: '', document: {}, plan, contentHash: name })
      world.tell(() => `users register ${name}: ${describe(plan)}`)
    }
    const approvers = new Approvers(world, (afterMs, request) => void this.#send(afterMs, request))
    world.watch.listeners.push((change) => approvers.onChange(change))
  }

  /** Everything that was to be asked for has been. */
  get isDone(): boolean {
    return this.#open === 0
  }

  start(): void {
    this.#process.after(0, 'start', () => {
      void this.#broker.start().then(() => {
        this.#workload.runs.forEach((run, index) => void this.#live(run, runIdOf(this.#world.seed, index)))
      })
    })
  }

  async #live(planned: PlannedRun, runId: string): Promise<void> {
    await this.#sleep(planned.atMs)
    await this.#insist(() => this.#submit(planned, runId))
    if (planned.isAnnounced) await this.#tell({ event: 'run.created', run_id: runId })
    if (planned.sequel !== undefined) void this.#follow(runId, planned.sequel)
    const skipping = planned.skipAfterMs === undefined ? null : this.#skip(runId, planned.skipAfterMs)
    if (planned.cancelAtMs !== null) {
      await this.#sleep(planned.cancelAtMs)
      await this.#insist(() => this.#cancel(runId))
    }
    if (planned.forceAfterMs !== undefined) await this.#force(runId, planned.forceAfterMs)
    if (skipping !== null) await skipping
    if (planned.rerun !== null) await this.#rerun(runId, planned.rerun)
    this.#open--
  }

  async #submit({ plan }: PlannedRun, runId: string): Promise<boolean> {
    const dag = { name: dagNameOf(runId), source: '', document: {}, plan, contentHash: runId }
    const { version } = await this.#store.registerDag(dag)
    const { dagId } = version
    await this.#store.createRun({ id: runId, dagId, dagVersion: 1, datasets: {}, idempotencyKey: runId })
    this.#world.tell(() => `users submit ${runId}: ${describe(plan)}`)
    return true
  }

  async #follow(runId: string, { afterMs, selection }: NonNullable<PlannedRun['sequel']>): Promise<void> {
    this.#open++
    await this.#sleep(afterMs)
    await this.#insist(async () => {
      const source = await this.#store.findRun(runId)
      if (source !== null) await this.#store.createRun(sequelOf(source, selection))
      return source !== null
    })
    this.#world.tell(() => `users follow ${runId} with ${JSON.stringify(selection)}`)
    this.#open--
  }

  async #cancel(runId: string): Promise<boolean> {
    const head = await this.#store.findRunHead(runId)
    if (head === null || isFinalRunState(head.state)) return true
    this.#world.watch.requests.cancels.add(runId)
    if (!(await this.#tell({ event: 'run.cancel', run_id: runId }))) return false
    this.cancelledAt.set(runId, this.#world.loop.now)
    this.#world.tell(() => `users cancel ${runId}`)
    return true
  }

  /** The API forces a cancel only if it finds the run cancelling. */
  async #force(runId: string, afterMs: number): Promise<void> {
    await this.#sleep(afterMs)
    if (this.#world.database.findRunHead(runId)?.state !== 'cancelling') return
    this.#world.watch.requests.forcedCancels.add(runId)
    await this.#send(0, { event: 'run.force_cancel', run_id: runId })
  }

  /** Skips each failed operator or item once, while the run goes on or after it has ended. */
  async #skip(runId: string, afterMs: number): Promise<void> {
    const { database, watch } = this.#world
    const asked = new Set<number>()
    for (;;) {
      await this.#sleep(pollMs)
      const [run, rows] = [database.findRun(runId), database.runs.get(runId)]
      if (run === null || rows === undefined) return
      const task = run.tasks.findLast((each) => !asked.has(each.ordinal) && skipFault(run, each) === null)
      if (task === undefined && isFinalRunState(run.state)) return
      if (task === undefined) continue
      const { ordinal, attempt } = task
      asked.add(ordinal)
      watch.requests.skips.add(attemptName(rows, task))
      const queued = run.head.partition % 2 === 0
      const request = { event: 'operator.skip', run_id: runId, ordinal, attempt, by: 'user', queued } as const
      await this.#send(afterMs, request)
      void this.#send(5_000, request)
    }
  }

  async #send(afterMs: number, request: RunEvent): Promise<void> {
    this.#open++
    await this.#sleep(afterMs)
    await this.#insist(() => this.#tell(request))
    this.#world.tell(() => `users ask ${JSON.stringify(request)}`)
    this.#open--
  }

  async #rerun(
    runId: string,
    { from, only, repeatedAfterMs }: NonNullable<PlannedRun['rerun']>,
  ): Promise<void> {
    let run: RunRecord | null = null
    while (run === null || !isFinalRunState(run.state)) {
      await this.#sleep(pollMs)
      run = await this.#store.findRun(runId).catch(() => null)
    }
    const hasWork =
      from === 'failed'
        ? run.tasks.some(({ state, item }) => !item && state !== 'succeeded' && state !== 'skipped')
        : run.plan.operators.some(({ id }) => id === from)
    if (!hasWork) return
    const { version } = run
    // It may have arrived although nobody said so.
    this.#world.watch.requests.reruns.set(runId, { from, only })
    // Half of the reruns go back to the queue, as they do under a limit of active runs.
    const queued = run.head.partition % 2 === 0
    const ask = (): Promise<boolean> =>
      this.#tell({ event: 'run.rerun', run_id: runId, from, only, version, queued })
    await this.#insist(ask)
    this.rerunOf.set(runId, version)
    this.#world.tell(() => `users rerun ${runId} from ${from}${only ? ' only' : ''}`)
    if (repeatedAfterMs === undefined) return
    await this.#sleep(repeatedAfterMs)
    await this.#insist(ask)
  }

  async #tell(message: RunEvent): Promise<boolean> {
    const { database, topology } = this.#world
    const partition = database.runs.get(message.run_id)?.head.partition ?? -1
    const [outcome] = await this.#broker.publish([runMessage(message, partition, topology)])
    return outcome === 'confirmed'
  }

  async #insist(what: () => Promise<boolean>): Promise<void> {
    while (!(await what().catch(() => false))) await this.#sleep(retryMs)
  }

  #sleep(ms: number): Promise<void> {
    return new Promise((resolve) => void this.#process.after(ms, 'users wait', resolve))
  }
}

/** The same for the same seed; spread over the partitions. */
export const runIdOf = (seed: number, index: number): string => `run-${seed}-${index}`
export const dagNameOf = (runId: string): string => `dag-of-${runId}`

const describe = ({ operators, timeoutMs: runMs }: PlannedRun['plan']): string =>
  (runMs === undefined ? '' : `timeout ${runMs}; `) +
  operators
    .map(({ id, upstream, triggerRule, retry, timeoutMs, wait, forEach, allowFailure, onTimeout }) => {
      const limits = `${retry.max > 0 ? ` retries ${retry.max}` : ''}${timeoutMs === null ? '' : ` limit ${timeoutMs}`}`
      const flow = JSON.stringify({ wait, forEach, allowFailure, onTimeout })
      return `${id}(${upstream.join()}) ${triggerRule}${limits}${flow === '{}' ? '' : ` ${flow}`}`
    })
    .join('; ')
