import {
  assembleRun,
  executedOperator,
  isFinalTaskState,
  isInFlightTaskState,
  withoutItems,
  runOwnerOf,
  type DagPlan,
  type Instant,
  type OperatorTask,
  type OperatorTaskState,
  type Run,
  type RunHead,
  type RunRecord,
} from '@celeriac/core'

/** A run in memory, together with what the database holds of it, which fences the next write. */
export interface CachedRun {
  readonly run: Run
  readonly storedTasks: { state: OperatorTaskState; attempt: number }[]
  storedVersion: number
  /** The ids of the attempts that were in flight when the run was loaded. Another scheduler may have sent them. */
  readonly inheritedAttempts?: ReadonlySet<string | null>
  /** When the run was asked for, or asked for again. */
  acceptedAt: Instant
  /** A rerun has put it back into the queue. It must not start until it has been admitted and loaded again. */
  isRequeued?: boolean
  /** It is a child that nothing waits for. It must not start before its cancel has come through the inbox. */
  isAbandoned?: boolean
  /** It waited for its admission when a request made it load. */
  isUnadmitted?: boolean
}

/** A run with the tasks that a batch changed. Later changes replace head and tasks, and never alter these objects. */
export interface ChangedRun {
  readonly head: RunHead
  readonly plan: DagPlan
  readonly tasks: readonly OperatorTask[]
}

export interface AttemptPlace {
  readonly runId: string
  readonly ordinal: number
  readonly attempt: number
  /** A plain task returns any value, whereas the result of an operator has a fixed form. */
  readonly isPlainTask: boolean
}

/** Follows the tasks in the cache, from when their run is added until it is removed. */
export interface CacheWatcher {
  taskChanged(cached: CachedRun, task: OperatorTask): void
  runRemoved(runId: string): void
}

/** A rerun goes on counting attempts, but counts retries and losses from zero. */
const isRerun = ({ tasks }: Pick<RunRecord, 'tasks'>): boolean =>
  tasks.some(({ attempt, retries, losses, wait }) => wait === undefined && attempt > 1 + retries + losses)

/**
 * The open runs of the partitions that this scheduler owns, and the index from attempt id (what result messages
 * carry) to operator task. Plans are shared between the runs of one DAG version.
 */
export class RunCache {
  readonly #runs = new Map<string, CachedRun>()
  readonly #attempts = new Map<string, AttemptPlace>()
  readonly #plans = new Map<string, { plan: DagPlan; users: number }>()
  #tasks = 0
  readonly #tasksByDepth: number[] = []
  #watcher: CacheWatcher | null = null

  get size(): number {
    return this.#runs.size
  }

  /** How many operator tasks all runs have together. They are what takes the memory. */
  get tasks(): number {
    return this.#tasks
  }

  /** How many of them belong to the child runs at this depth. */
  tasksAtDepth(depth: number): number {
    return this.#tasksByDepth[depth] ?? 0
  }

  get(runId: string): CachedRun | undefined {
    return this.#runs.get(runId)
  }

  all(): Iterable<CachedRun> {
    return this.#runs.values()
  }

  readonly findAttempt = (attemptId: string): AttemptPlace | undefined => this.#attempts.get(attemptId)

  plainTaskIds(): string[] {
    return [...this.#attempts].flatMap(([attemptId, { isPlainTask }]) => (isPlainTask ? attemptId : []))
  }

  add(record: RunRecord): CachedRun {
    this.remove(record.id)
    const inFlight = record.tasks.filter(({ state }) => isInFlightTaskState(state))
    const cached: CachedRun = {
      run: { ...assembleRun(record.head, this.#sharePlan(record), record.tasks), owner: runOwnerOf(record) },
      storedTasks: record.tasks.map(({ state, attempt }) => ({ state, attempt })),
      storedVersion: record.head.version,
      ...(inFlight.length > 0 && { inheritedAttempts: new Set(inFlight.map(({ attemptId }) => attemptId)) }),
      acceptedAt: (isRerun(record) ? record.head.startedAt : null) ?? record.head.createdAt,
    }
    this.#runs.set(record.id, cached)
    this.#count(record.head, cached.run.tasks.length)
    for (const task of record.tasks) this.indexAttempt(record.id, task)
    return cached
  }

  /** Takes the plan of a run that has gained items, before their tasks are indexed. */
  extendPlan({ run }: CachedRun, plan: DagPlan): void {
    this.#count(run.head, plan.operators.length - run.plan.operators.length)
    run.plan = plan
  }

  /** Tells the watcher of every task that is here, and of every change from now on. */
  watch(watcher: CacheWatcher): void {
    this.#watcher = watcher
    for (const cached of this.#runs.values())
      for (const task of cached.run.tasks) watcher.taskChanged(cached, task)
  }

  /** Keeps the index in step with a changed task. */
  indexAttempt(runId: string, task: OperatorTask, before?: OperatorTask): void {
    const watched = this.#watcher && this.#runs.get(runId)
    if (watched) this.#watcher?.taskChanged(watched, task)
    const isOver = before?.attemptId !== task.attemptId || !isInFlightTaskState(task.state)
    // mutation point: older-attempt-remembered
    if (isOver && before?.attemptId != null) this.#attempts.delete(before.attemptId)
    if (task.attemptId === null || !isInFlightTaskState(task.state)) return
    const { ordinal, attempt } = task
    const operator = this.#runs.get(runId)?.run.plan.operators[ordinal]
    const isPlainTask = operator !== undefined && executedOperator(operator).task !== undefined
    this.#attempts.set(task.attemptId, { runId, ordinal, attempt, isPlainTask })
  }

  remove(runId: string): void {
    const cached = this.#runs.get(runId)
    if (cached === undefined) return
    this.#runs.delete(runId)
    this.#watcher?.runRemoved(runId)
    const { head, tasks } = cached.run
    this.#count(head, -tasks.length)
    for (const task of tasks)
      if (task.attemptId !== null && !isFinalTaskState(task.state)) this.#attempts.delete(task.attemptId)
    const key = `${head.dagId}/${head.dagVersion}`
    const shared = this.#plans.get(key)
    if (shared !== undefined && --shared.users === 0) this.#plans.delete(key)
  }

  /** Whether an operator task of the partition is `ready`, in memory or in the database, and not held back. */
  hasReady(partition: number, isHeld: (runId: string, ordinal: number) => boolean): boolean {
    for (const { run, storedTasks } of this.#runs.values()) {
      const isReady = ({ state }: Pick<OperatorTask, 'state'>, ordinal: number): boolean =>
        state === 'ready' && !isHeld(run.head.id, ordinal)
      if (run.head.partition === partition && (run.tasks.some(isReady) || storedTasks.some(isReady)))
        return true
    }
    return false
  }

  /** Ids of the cached runs of a partition. */
  ofPartition(partition: number): string[] {
    return [...this.#runs].filter(([, { run }]) => run.head.partition === partition).map(([id]) => id)
  }

  #count({ parent }: RunHead, tasks: number): void {
    this.#tasks += tasks
    if (parent !== undefined) this.#tasksByDepth[parent.depth] = this.tasksAtDepth(parent.depth) + tasks
  }

  #sharePlan(record: RunRecord): DagPlan {
    const key = `${record.head.dagId}/${record.head.dagVersion}`
    const shared = this.#plans.get(key) ?? { plan: withoutItems(record.plan), users: 0 }
    this.#plans.set(key, shared)
    shared.users++
    return shared.plan
  }
}
