/**
 * Looks at every change in the database and at every message on the broker, at the moment it happens there, and compares
 * it with what must always hold. It believes nobody: states come from the rows, executions from the executors.
 */
import {
  canRunMove,
  canTaskMove,
  isFinalRunState,
  isFinalTaskState,
  isInFlightTaskState,
  newOperatorTask,
  operatorTaskStates,
  runStates,
  type Delivery,
  type EngineBatch,
  type OperatorTask,
  type OutgoingMessage,
  type RunHead,
} from '@celeriac/core'
import type { Topology } from '@celeriac/broker'
import type { Execution } from '../executions.ts'
import type { BrokerWatch } from '../sim-publisher.ts'
import type { SimProcess } from '../sim-process.ts'
import type { StoredRun } from '../store/memory-database.ts'
import type { StoreWatch } from '../store/sim-store.ts'
import {
  attemptName,
  isSkipByUser,
  kindOf,
  operatorIdOf,
  operatorOf,
  Requests,
  taskName,
  type Change,
  type Move,
} from './change.ts'
import { ChildOracle } from './child-oracle.ts'
import { EndingOracle } from './ending-oracle.ts'
import { ItemOracle } from './item-oracle.ts'
import { reuseFault } from './reuse-oracle.ts'
import { triggerFault } from './trigger-oracle.ts'
import type { Invariant, OracleDeps, Violation } from './violation.ts'
import { WaitOracle } from './wait-oracle.ts'

export interface WatchDeps extends Omit<OracleDeps, 'requests' | 'messagesOf' | 'fail'> {
  readonly topology: Topology
  /** Whether anything can have gone wrong with this worker lately. */
  readonly wasInTrouble: (worker: string) => boolean
  readonly tell: (what: () => string) => void
}

/** The longest that a cancelled execution takes to end, and the way of the revocation. */
const stopWithinMs = 4_500

interface KnownAttempt {
  readonly run: StoredRun
  readonly ordinal: number
  readonly name: string
}

export class Watch implements BrokerWatch, StoreWatch {
  violation: Violation | null = null
  readonly requests = new Requests()
  /** Are told of each commit once it has been checked. */
  readonly listeners: ((change: Change, process: SimProcess) => void)[] = []
  onBroadcast?: (message: OutgoingMessage) => void
  /** The reruns that happened, by run. */
  readonly #restarts = new Map<string, number>()
  /** The version at which each run last began to be cancelled. */
  readonly #lastCancels = new Map<string, number>()
  readonly #deps: WatchDeps
  readonly #attempts = new Map<string, KnownAttempt>()
  /** Messages about the attempt that the broker holds, handed out or not. */
  readonly #guards = new Map<string, number>()
  /** The broker has lost a message about these attempts. All others must do without the engine's repair. */
  readonly #robbed = new Set<string>()
  readonly #taskQueue: string
  readonly #waits: WaitOracle
  readonly #items: ItemOracle
  readonly #children: ChildOracle
  readonly #endings: EndingOracle

  constructor(deps: WatchDeps) {
    this.#deps = deps
    this.#taskQueue = deps.topology.executorQueue('local')
    const shared: OracleDeps = {
      ...deps,
      requests: this.requests,
      messagesOf: (attemptId) => this.#guards.get(attemptId) ?? 0,
      fail: (invariant, what) => this.fail(invariant, what),
    }
    this.#waits = new WaitOracle(shared)
    this.#items = new ItemOracle(shared)
    this.#children = new ChildOracle(shared)
    this.#endings = new EndingOracle(shared)
    deps.database.onRunCreated = (run) => {
      deps.tell(() => `the database creates ${run.name} of ${run.dag.name}, id ${run.head.id}`)
      this.#children.onCreated(run)
    }
  }

  fail(invariant: Invariant, what: string): void {
    this.violation ??= { invariant, at: this.#deps.loop.now, what }
  }

  /** How a story names an attempt. */
  nameOf(attemptId: string): string {
    return this.#attempts.get(attemptId)?.name ?? 'an unknown attempt'
  }

  /** Attempts of which the broker still holds something. */
  leftovers(): string[] {
    return [...this.#guards].filter(([, count]) => count > 0).map(([id]) => this.nameOf(id))
  }

  onCommit({ fences, heads, tasks }: EngineBatch, process: SimProcess): () => void {
    const { database, tell } = this.#deps
    const runIds = new Set([...heads.map(({ head }) => head.id), ...tasks.map(({ runId }) => runId)])
    const changes = [...runIds].flatMap((id): Change[] => {
      const run = database.runs.get(id)
      if (run === undefined) return []
      const moves = tasks
        .filter(({ runId }) => runId === id)
        .map(({ task }) => ({ task, before: run.tasks[task.ordinal] ?? newOperatorTask(task.ordinal) }))
      // A resume goes back to the queue. A user's rerun of a child, which may overtake it, starts at once.
      const isRequeued = heads.some(({ head }) => head.id === id && head.startedAt === null)
      const isResume = isRequeued && this.#children.isResumed(run.head)
      const hasSkip = moves.some(isSkipByUser)
      return [{ run, headBefore: run.head, moves, hasSkip, isResume, clock: process.steadyClock }]
    })
    return () => {
      for (const change of changes) this.#checkChange(change, process)
      if (heads.length + tasks.length === 0)
        tell(() => `${process.name} vouches for ${fences.length} partitions`)
    }
  }

  #checkChange(change: Change, process: SimProcess): void {
    const { run, headBefore, moves } = change
    this.#checkWriter(run.head.id, process)
    if (run.head !== headBefore) this.#checkHead(change)
    for (const move of moves) {
      const { task } = move
      if (task.attemptId !== null)
        this.#attempts.set(task.attemptId, { run, ordinal: task.ordinal, name: attemptName(run, task) })
      this.#checkTask(change, move)
      this.#deps.tell(() => `${process.name} stores ${moveOf(run, move)}`)
    }
    if (run.head !== headBefore)
      this.#deps.tell(() => `${process.name} stores ${run.name} ${run.head.state} v${run.head.version}`)
    for (const move of moves) {
      const fault = triggerFault(change, move)
      if (fault !== null) this.fail('trigger_rules', `${taskName(run, move.task)} ${fault}`)
    }
    for (const oracle of [this.#waits, this.#items, this.#children, this.#endings]) oracle.onChange(change)
    for (const listener of this.listeners) listener(change, process)
  }

  onPublished(message: OutgoingMessage, process: SimProcess): void {
    const { exchange, routingKey, correlationId } = message
    if (exchange !== '') return this.onBroadcast?.(message)
    if (routingKey === this.#deps.topology.deadLetter)
      this.fail('no_defects', `${process.name} parks a message: ${JSON.stringify(message.headers)}`)
    if (correlationId === undefined) return
    if (routingKey === this.#taskQueue) {
      if (!this.#attempts.has(correlationId))
        this.fail('stored_before_sent', `${process.name} sends an attempt that is not in the database`)
      this.#deps.tell(() => `${process.name} sends ${this.nameOf(correlationId)}`)
    } else if (this.#deps.topology.partitionOfQueue(routingKey) === null) return
    else this.#deps.tell(() => `${process.name} tells ${statusOf(message)} of ${this.nameOf(correlationId)}`)
    this.#guards.set(correlationId, (this.#guards.get(correlationId) ?? 0) + 1)
  }

  onAcked(queue: string, { correlationId }: Pick<Delivery, 'correlationId'>): void {
    if (correlationId === undefined) return
    const count = (this.#guards.get(correlationId) ?? 0) - 1
    this.#guards.set(correlationId, count)
    this.#deps.tell(() => `acked on ${queue}: ${this.nameOf(correlationId)}; ${count} left`)
    const known = this.#attempts.get(correlationId)
    const task = known?.run.tasks[known.ordinal]
    if (task?.attemptId === correlationId) this.#checkGuard(task, correlationId)
  }

  onMessageLost({ correlationId }: Pick<Delivery, 'correlationId'>): void {
    if (correlationId === undefined) return
    this.#robbed.add(correlationId)
    this.#deps.tell(() => `the broker loses a message of ${this.nameOf(correlationId)}`)
  }

  onCalledLost(attemptId: string, process: SimProcess): void {
    if (!this.#robbed.has(attemptId))
      this.fail(
        'resent_only_if_lost',
        `${process.name} sends ${this.nameOf(attemptId)} again, of which nothing was lost`,
      )
  }

  /** A scheduler has given up its partitions because the database did not answer in time. */
  onStepDown(): void {
    this.#children.onStepDown()
  }

  onThrown(error: unknown, process: SimProcess): void {
    this.fail('no_defects', `a handler of ${process.name} threw ${String(error)}`)
  }

  onExecution(execution: Execution): void {
    const { attempt, process, number } = execution
    const { attemptId, inputs } = attempt
    this.#deps.tell(() => `${process} executes ${this.nameOf(attemptId)}, execution ${number}`)
    if (!this.#attempts.has(attemptId))
      this.fail('stored_before_sent', `${process} runs an attempt that is not in the database`)
    if (attempt.algoName === '') this.fail('waiting_is_free', `${process} runs ${this.nameOf(attemptId)}`)
    this.#items.onExecution(execution)
    for (const { uri } of Object.values(inputs).flat()) {
      const source = this.#executionOf(Number(JSON.stringify(uri).match(/(\d+)"$/)?.[1]))
      if (source === undefined || (source.end !== 'succeeded' && source.end !== 'skipped'))
        this.fail(
          'inputs_are_accepted',
          `${this.nameOf(attemptId)} reads ${JSON.stringify(uri)}, which nobody finished`,
        )
    }
  }

  #executionOf(number: number): Execution | undefined {
    return this.#deps.executions.all[number]
  }

  #checkWriter(runId: string, process: SimProcess): void {
    const { database } = this.#deps
    const partition = database.runs.get(runId)?.head.partition ?? -1
    const owner = database.partitions.get(partition)?.owner
    if (owner !== process.name)
      this.fail(
        'one_writer',
        `${process.name} writes ${runId} of partition ${partition}, which ${owner} claimed`,
      )
  }

  #checkHead({ run: { head, tasks }, headBefore: before, hasSkip, isResume }: Change): void {
    const isRestart = isFinalRunState(before.state) && head.version > before.version && !hasSkip && !isResume
    if (isRestart) {
      const restarts = (this.#restarts.get(head.id) ?? 0) + 1
      this.#restarts.set(head.id, restarts)
      if (restarts > Number(this.requests.reruns.has(head.id)))
        this.fail('final_is_final', `${head.id} starts again, and nobody asked for it`)
    }
    if (!runPaths[before.state].has(head.state))
      this.fail('legal_moves', `${head.id} goes from ${before.state} to ${head.state}`)
    if (head.state === 'cancelling' && before.state !== 'cancelling') this.#expectStop(head)
    // A skip or a resume may leave nothing to do, and the run is queued all the same.
    if ((hasSkip || isResume) && head.state === 'queued') return
    if (isFinalRunState(head.state) !== tasks.every(({ state }) => isFinalTaskState(state)))
      this.fail(
        'heads_follow_tasks',
        `${head.id} is ${head.state}, its tasks ${tasks.map(({ state }) => state).join()}`,
      )
  }

  /** Without faults nothing of a run goes on for long once it is being cancelled. */
  #expectStop({ id: runId, version }: RunHead): void {
    const { loop, executions, isCalm } = this.#deps
    if (!isCalm) return
    this.#lastCancels.set(runId, version)
    loop.after(stopWithinMs, null, 'must have stopped', () => {
      const run = this.#deps.database.runs.get(runId)
      // A run that has ended, started again and been cancelled again is checked in the time of that cancel.
      if (run?.head.state !== 'cancelling' || this.#lastCancels.get(runId) !== version) return
      for (const { attempt } of executions.running()) {
        const task = run.tasks[this.#attempts.get(attempt.attemptId)?.ordinal ?? -1]
        if (attempt.runId === runId && task && operatorOf(run, task).triggerRule !== 'finally')
          this.fail('cancel_is_heard', `${this.nameOf(attempt.attemptId)} still runs`)
      }
    })
  }

  #checkTask({ run, headBefore, hasSkip }: Change, move: Move): void {
    const { before, task } = move
    const name = taskName(run, task)
    if (isSkipByUser(move) && !this.requests.skips.delete(attemptName(run, task)))
      this.fail('final_is_final', `${name} is skipped, and nobody asked for it`)
    const fault = reuseFault(run, before, task)
    if (fault !== null) this.fail('reuse_as_asked', `${name} ${fault}`)
    if (task.attempt < before.attempt)
      this.fail('attempts_grow', `${name} goes from attempt ${before.attempt} to ${task.attempt}`)
    if (isFinalTaskState(before.state)) {
      if (!isFinalRunState(headBefore.state) && !hasSkip && !isRenewedItem(run, move))
        this.fail('final_is_final', `${name} was ${before.state} and becomes ${task.state}`)
    } else if (!hasSkip && !taskPaths[before.state].has(task.state) && before.state !== task.state)
      this.fail('legal_moves', `${name} goes from ${before.state} to ${task.state}`)
    if (task.attemptId !== before.attemptId && task.attempt === before.attempt)
      this.fail('attempts_grow', `${name} has another attempt under the number ${task.attempt}`)
    const goesOn = task.attempt === before.attempt && isInFlightTaskState(task.state)
    if (before.state === 'running' && before.isLeased && !task.isLeased && goesOn)
      this.fail('guarded', `${name}#${task.attempt} loses its lease and goes on`)
    if (task.state === 'succeeded' || (task.state === 'skipped' && task.result !== null))
      this.#checkEffects(name, run, task)
    if (task.attemptId !== null) this.#checkGuard(task, task.attemptId)
    this.#checkLoss(name, before, task)
  }

  #checkEffects(name: string, run: StoredRun, task: OperatorTask): void {
    const { attempt, result } = task
    const kind = kindOf(run, task)
    const isCollected = operatorOf(run, task).forEach?.tablePorts.length !== 0
    // The other oracles check what the engine decides by itself.
    if (kind === 'for_each' ? !isCollected : kind !== 'work' && kind !== 'poll') return
    if (task.wait !== undefined && task.state === 'skipped' && result?.outputs['0'] === undefined) return
    if (result?.skippedBy !== undefined) return
    const execution = this.#executionOf(Number(result?.outputs['0']?.uri.split('/').at(-1)))
    const isSource =
      execution?.attempt.runId === run.head.id &&
      execution.attempt.operatorId === operatorIdOf(run, task) &&
      execution.attempt.attempt === attempt
    if (!isSource || (execution.end !== 'succeeded' && execution.end !== 'skipped'))
      this.fail('effects_of_one_attempt', `${name}#${attempt} has the result of another execution`)
  }

  /** A worker that was well the whole time, and works on it, has lost an attempt. */
  #checkLoss(name: string, before: OperatorTask, task: OperatorTask): void {
    if (before.state !== 'running' || before.worker === null) return
    const isWorkedOn = this.#deps.executions
      .running()
      .some(({ attempt }) => attempt.attemptId === before.attemptId)
    if (!isWorkedOn) return
    const isLost =
      task.losses > before.losses ||
      (task.state === 'queued' && task.attempt === before.attempt) ||
      // Not where the broker gave up on its message: another copy of that may be with a worker that is well.
      (task.error?.code === 'TASK_WORKER_LOST' && task.error.details?.['deliveries'] === undefined)
    if (isLost && !this.#deps.wasInTrouble(before.worker))
      this.fail(
        'leases_of_the_lost',
        `${name}#${before.attempt} is taken from ${before.worker}, which is well`,
      )
  }

  #checkGuard(task: OperatorTask, attemptId: string): void {
    if (task.isLeased || (task.state !== 'queued' && task.state !== 'running')) return
    if ((this.#guards.get(attemptId) ?? 0) <= 0 && !this.#robbed.has(attemptId))
      this.fail('guarded', `${this.nameOf(attemptId)} is ${task.state}, and nothing holds it`)
  }
}

/** An item that a rerun has kept is reset later, if its operator then reads another list. */
const isRenewedItem = (run: StoredRun, { before, task }: Move): boolean =>
  task.item !== undefined &&
  run.tasks[task.item.of]?.wait?.items !== undefined &&
  (JSON.stringify(before.item) !== JSON.stringify(task.item) ||
    (before.state === 'skipped' && !before.result))

/** What can follow what within one batch, which may hold several changes of a task. */
function pathsOf<S extends string>(
  states: readonly S[],
  canMove: (from: S, to: S) => boolean,
): Readonly<Record<S, ReadonlySet<S>>> {
  const reach = (from: S): Set<S> => {
    const found = new Set<S>()
    const open = [from]
    for (let at = open.pop(); at !== undefined; at = open.pop())
      for (const to of states)
        if (canMove(at, to) && !found.has(to)) {
          found.add(to)
          open.push(to)
        }
    return found
  }
  return Object.fromEntries(states.map((state) => [state, reach(state)])) as Record<S, Set<S>>
}

const taskPaths = pathsOf(operatorTaskStates, (from, to) => !isFinalTaskState(from) && canTaskMove(from, to))
const runPaths = pathsOf(runStates, canRunMove)

const moveOf = (run: StoredRun, { before, task }: Move): string =>
  `${taskName(run, task)}: ${before.state}#${before.attempt} → ${task.state}#${task.attempt}` +
  `${task.isLeased ? ', leased' : ''}${task.worker === null ? '' : ` by ${task.worker}`}` +
  (task.error === null ? '' : `, ${task.error.code}`)

function statusOf({ body }: OutgoingMessage): string {
  const { status } = JSON.parse(new TextDecoder().decode(body)) as { status?: unknown }
  return String(status)
}
