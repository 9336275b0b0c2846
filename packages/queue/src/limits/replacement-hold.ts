/**
 * A unique call that replaces itself stays in the store as the leader of its duplicates, as it does for a retry. The worker
 * that ends the replacement leaves the outcome in a record. Python workers do not, so the result backend is asked too.
 */
import {
  exceptionOf,
  innerNodes,
  nodeFromDict,
  readyStates,
  type Node,
  type SignatureDict,
  type TaskMeta,
} from '@celeriac/celery'
import type { Clock } from '@celeriac/core'
import type { Logger } from '@celeriac/runtime'
import { readReplacedCalls, type ReplacedCall } from '../canvas/replaced-calls.ts'
import { isSharedBackend } from '../result/revocation-records.ts'
import type { PlainTask } from '../worker/plain/plain-task.ts'
import type { TaskApp } from '../worker/plain/app/task-app.ts'
import type { CallNote } from './call-note.ts'
import { encodeOutcome, toOutcome, type KeyRecords } from './key-records.ts'
import { endRun, type Outcome, type Run } from './key-state.ts'
import type { LimitedCall } from './limited-call.ts'
import { longestHoldMs, wasPurged } from './purge-marks.ts'
import type { QueueMarkers } from './queue-markers.ts'
import { readResumedHolds } from './resumed-holds.ts'
import type { StoreLink } from './store-link.ts'
import { entryPrefixOf } from './stored-call.ts'
import type { CallLimits } from './task-limits.ts'

export interface HoldDeps {
  readonly app: Pick<TaskApp, 'backend' | 'tasks' | 'settler'>
  readonly clock: Clock
  readonly logger: Logger
  readonly link: StoreLink
  readonly records: KeyRecords
  readonly markers: QueueMarkers
  hasSecrets(task: PlainTask): boolean
}

/** `at` is by the store's clock. Without an outcome, a duplicate runs in the call's place. */
interface HoldEnd {
  readonly at: number
  readonly outcome: Outcome | null
}

const checkMs = { shortest: 1_000, longest: 30_000 }

/** A Python call passes the keys that are held for its replacement on to every call that it sends. */
const heldKeysHeader = 'celeriac_held_keys'

const toRecordKey = (key: string, arrivedAt: number): string => `replaced:${key}:${arrivedAt}`

/** A task of a replacement must not wait for the key that is held for it. The key's lease still keeps runs apart. */
export function withoutHeldKey(limits: CallLimits, { call }: PlainTask): CallLimits {
  const { merge } = limits
  const inherited = call.headers[heldKeysHeader]
  const isHeld =
    merge?.kind === 'unique' &&
    ((typeof inherited === 'string' && inherited.includes(merge.key)) ||
      readReplacedCalls(call).some(({ holds }) => merge.key in holds) ||
      readResumedHolds(call).some(({ key }) => key === merge.key))
  if (!isHeld) return limits
  return { ...limits, merge: null, leases: limits.leases.map((lease) => ({ ...lease, kind: 'concurrency' })) }
}

const listQueues = (node: Node): readonly string[] => [
  ...(typeof node.options.queue === 'string' ? [node.options.queue] : []),
  ...innerNodes(node).flatMap(listQueues),
]

/** Keeps the call in the store, unless this worker cannot expect to learn of the replacement's end. Never rejects. */
export async function beginHold(
  call: LimitedCall,
  { startedAt }: Run,
  replacement: SignatureDict,
  { app, clock, logger }: HoldDeps,
): Promise<void> {
  const { task, stored, limits } = call
  if (stored === undefined || limits.merge?.kind !== 'unique') return
  const isDeclared = (node: Node): boolean =>
    node.kind === 'task'
      ? node.task.startsWith('celery.') || app.tasks.find(node.task) !== null
      : innerNodes(node).every(isDeclared)
  const fields = { task: task.name, task_id: task.id }
  try {
    const node = nodeFromDict(replacement)
    // The end of an earlier call with this id would be taken for that of the replacement.
    const hasResult =
      task.storesResult &&
      node.options.ignore_result !== true &&
      isSharedBackend(app.backend) &&
      (await findResult(task.id, app).catch(() => undefined)) === null
    if (!hasResult && !isDeclared(node))
      return logger.warn(
        fields,
        'a unique key is freed before its replacement ends; store the results in Redis or PostgreSQL',
      )
    hold(call, { startedAt, hasResult, queues: [...new Set(listQueues(node))] }, clock)
  } catch (err) {
    logger.debug({ ...fields, err }, 'an invalid replacement holds no key')
  }
}

/** Keeps a Python call in the store until its result backend shows the end of the replacement. */
export function holdForResult(call: LimitedCall, { startedAt }: Run, clock: Clock): void {
  hold(call, { startedAt, hasResult: true, queues: [call.task.queue] }, clock)
}

function hold(call: LimitedCall, replaced: NonNullable<CallNote['replaced']>, clock: Clock): void {
  call.note = { ...call.note, awayUntil: clock.now(), probe: undefined, replaced }
  if (call.stored !== undefined) call.stored.ending = { outcome: 'returned', place: call.findPlace(0) }
}

/** Resolves with the time until the next review, or with null once the key is free. @throws what the stores throw */
export async function reviewHold(call: LimitedCall, deps: HoldDeps): Promise<number | null> {
  const {
    task,
    stored,
    note,
    limits: { merge },
  } = call
  const { replaced, position, key } = note
  if (replaced === undefined || position === null || key === undefined || merge?.kind !== 'unique')
    return null
  const { value, now } = await deps.link.call((store) =>
    store.readRecord(toRecordKey(key, position.arrivedAt)),
  )
  const ended = value === null && replaced.hasResult ? await findStoredEnd(task, now, deps) : null
  const end = value === null ? ended : (JSON.parse(value) as HoldEnd)
  if (end === null) {
    if (await deps.link.call((store) => wasPurged(store, replaced.queues ?? [], replaced.startedAt)))
      return null
    const heldMs = now - replaced.startedAt
    if (heldMs < longestHoldMs)
      return Math.min(checkMs.longest, Math.max(checkMs.shortest, Math.ceil(heldMs / 10)))
    deps.logger.warn(
      { task: task.name, task_id: task.id },
      'a replacement has not ended within a day; its unique key is freed',
    )
  }
  if (end?.outcome == null || stored === undefined) return null
  const isPrivate = end.outcome.isPrivate === true || deps.hasSecrets(task)
  const run = { ...position, id: note.id, startedAt: replaced.startedAt, ...end.outcome, isPrivate }
  const backlogMs = await deps.markers.estimateBacklogMs(task.queue)
  // The run ends when its replacement did, so a call that was made since then is not answered by it.
  await deps.records.update(merge, (state) => ({ state: endRun(merge, state, run, backlogMs, end.at) }))
  stored.ending = { outcome: 'answered' }
  return null
}

/** Tells the holders of a replaced call that it has ended. @throws what the store throws */
export async function endHolds(
  { id, holds }: ReplacedCall,
  outcome: Outcome | null,
  link: StoreLink,
): Promise<void> {
  for (const [held, arrivedAt] of Object.entries(holds)) {
    const key = toRecordKey(held, arrivedAt)
    const { now } = await link.call((store) => store.readRecord(key))
    const value = JSON.stringify({ at: now, outcome } satisfies HoldEnd)
    await link.call((store) => store.swapRecord({ key, expected: null, value, keepMs: longestHoldMs }))
  }
  await link.call((store) => store.wakeCalls([entryPrefixOf(id)]))
}

async function findResult(id: string, { backend }: HoldDeps['app']): Promise<TaskMeta | null> {
  const meta = (await backend.find([id])).get(id)
  return meta !== undefined && readyStates.has(meta.status) ? meta : null
}

async function findStoredEnd({ name, id }: PlainTask, now: number, deps: HoldDeps): Promise<HoldEnd | null> {
  const { app, clock } = deps
  if (app.settler === undefined)
    return findResult(id, app).then((meta) => meta && toHoldEnd(meta, now, clock))
  const end = await app.settler.findReplacementEnd(name, id)
  return end && { at: now - Math.max(0, clock.now() - end.endedAt), outcome: toOutcome(end) }
}

function toHoldEnd(meta: TaskMeta, now: number, clock: Clock): HoldEnd {
  const at = now - Math.max(0, clock.now() - Date.parse(meta.date_done ?? '') || 0)
  if (meta.status === 'REVOKED') return { at, outcome: null }
  const outcome =
    meta.status === 'SUCCESS'
      ? encodeOutcome(true, meta.result)
      : encodeOutcome(false, { exception: exceptionOf(meta), traceback: meta.traceback })
  return { at, outcome: { ...outcome, isPrivate: meta.sensitive === true } }
}
