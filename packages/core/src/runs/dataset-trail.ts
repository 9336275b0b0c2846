/**
 * Follows data sets through a run and its children. An operator reads what was written upstream of it. A write names the
 * version that it builds on, and the trigger `dataset_written` refuses it if the data set has another one by then.
 */
import { isDagPinKey } from '../plans/dag-calls.ts'
import type { JsonObject, JsonValue } from '../encoding/json.ts'
import { isServingPinKey } from '../models/serving-pins.ts'
import type { DagPlan, PlanOperator } from '../plans/plan.ts'
import { filledOperator } from '../values/resolved-operator.ts'
import type { DatasetTrail, OperatorTask, RunHead, TaskResult } from './run.ts'
import { reachOperators } from '../plans/upstream.ts'

type Pins = RunHead['datasets']

/**
 * Beside the versions that it reads, a run notes under `KIND:ID` the version that it last wrote, that its first write
 * built on, that caused it, or that its parent read upstream of it.
 */
const noteKinds = ['written', 'base', 'cause', 'read'] as const
export type PinNoteKind = (typeof noteKinds)[number]

export const toPinNotes = (kind: PinNoteKind, pins: Pins): Pins =>
  Object.fromEntries(Object.entries(pins).map(([id, pin]) => [`${kind}:${id}`, pin]))

export const readPinNotes = (kind: PinNoteKind, pins: Pins): Record<string, JsonObject> =>
  Object.fromEntries(
    Object.entries(pins).flatMap(([key, pin]) =>
      key.startsWith(`${kind}:`) ? [[key.slice(kind.length + 1), pin as JsonObject]] : [],
    ),
  )

const isForScheduler = (key: string): boolean =>
  isDagPinKey(key) || isServingPinKey(key) || noteKinds.some((kind) => key.startsWith(`${kind}:`))

const mapValues = <T>(record: Readonly<Record<string, T>>, change: (value: T) => JsonObject) =>
  Object.fromEntries(Object.entries(record).map(([key, value]) => [key, change(value)]))

export const pinsOfWrites = ({ written }: DatasetTrail): Record<string, JsonObject> =>
  mapValues(written, ({ id, uri = null, name }) => ({
    uri,
    format: 'parquet',
    name: name ?? `dataset-${id as number}`,
    rename: {},
  }))

interface RunSoFar {
  readonly head: RunHead
  readonly plan: DagPlan
  readonly tasks: readonly OperatorTask[]
}

const noTrail: DatasetTrail = { read: {}, written: {} }
export const isEmptyTrail = (trail: DatasetTrail): boolean =>
  trail === noTrail || Object.keys(trail.read).length + Object.keys(trail.written).length === 0

/** The first read and the last write of each data set take precedence. */
function joinTrails(run: RunSoFar, tasks: readonly OperatorTask[]): DatasetTrail {
  const read: Record<string, JsonObject> = {}
  const written: Record<string, JsonObject> = {}
  const acting = tasks.filter((task) => !isEmptyTrail(trailOfTask(run, task)))
  for (const task of acting.toSorted((a, b) => (a.finishedAt ?? 0) - (b.finishedAt ?? 0))) {
    const trail = trailOfTask(run, task)
    for (const [id, pin] of Object.entries(trail.read)) read[id] ??= pin
    Object.assign(written, trail.written)
  }
  return acting.length === 0 ? noTrail : { read, written }
}

/** Tasks are never changed in place, and a finished `for_each` is replaced before any of its items is. */
const trails = new WeakMap<OperatorTask, DatasetTrail>()

/** The data sets that a finished task has read or written, itself or through its items and children. */
export function trailOfTask(run: RunSoFar, task: OperatorTask): DatasetTrail {
  if (task.finishedAt === null) return noTrail
  const trail = trails.get(task) ?? task.result?.datasets ?? task.wait?.datasets ?? findTrail(run, task)
  trails.set(task, trail)
  return trail
}

function findTrail(run: RunSoFar, { ordinal, state, result }: OperatorTask): DatasetTrail {
  const operator = run.plan.operators[ordinal]
  if (operator?.forEach !== undefined)
    return joinTrails(
      run,
      run.tasks.filter(({ item }) => item?.of === ordinal),
    )
  if (state !== 'succeeded' || operator === undefined) return noTrail
  const facts = result?.written_dataset
  if (facts !== undefined) {
    const { based_on: _base, ...file } = facts
    return { read: {}, written: { [facts['id'] as number]: file } }
  }
  if (operator.params['data_id'] == null) return noTrail
  const id = filledOperator(operator, run.head).params['data_id'] as string | number
  const pin = run.head.datasets[id]
  return pin === undefined ? noTrail : { read: { [id]: pin as JsonObject }, written: {} }
}

const listWholeTasks = ({ tasks }: RunSoFar): readonly OperatorTask[] => {
  const firstItem = tasks.findIndex(({ item }) => item !== undefined)
  return firstItem < 0 ? tasks : tasks.slice(0, firstItem)
}

/** The trail that a child passes to its parent. A list may have thousands of children, so their reads are only named. */
export function trailOfRun(run: RunSoFar): DatasetTrail {
  const trail = joinTrails(run, listWholeTasks(run))
  return { ...trail, read: mapValues(trail.read, ({ uri = null }) => ({ uri })) }
}

function trailBefore(run: RunSoFar, ordinal: number): DatasetTrail {
  const { plan, tasks } = run
  const { upstream = [] } = plan.operators[plan.operators[ordinal]?.itemOf ?? ordinal] ?? {}
  const before = reachOperators(plan, upstream, (operator) => operator.upstream)
  return joinTrails(
    run,
    [...before].flatMap((each) => tasks[each] ?? []),
  )
}

/** The version that a write by this operator builds on, for each data set that was read upstream of it. */
export function findBases(run: RunSoFar, ordinal: number): Record<string, JsonObject> {
  const trail = trailBefore(run, ordinal)
  const read = Object.entries({ ...readPinNotes('read', run.head.datasets), ...trail.read })
  const written = pinsOfWrites(trail)
  return Object.fromEntries(read.map(([id, pin]) => [id, written[id] ?? pin]))
}

export function withBase(run: RunSoFar, ordinal: number, result: TaskResult): TaskResult {
  const facts = result.written_dataset
  const base = facts && findBases(run, ordinal)[facts['id'] as number]
  return base === undefined ? result : { ...result, written_dataset: { ...facts, based_on: base } }
}

/** The pins that a worker is sent for the operator, whose params are filled in. */
export function pinsFor(run: RunSoFar, { ordinal, params }: PlanOperator): Pins {
  const pins = run.head.datasets
  const isPinned = (value: JsonValue): boolean =>
    (typeof value === 'number' || typeof value === 'string') && Object.hasOwn(pins, value)
  const written = Object.values(params).some(isPinned) ? pinsOfWrites(trailBefore(run, ordinal)) : {}
  return Object.fromEntries(
    Object.entries(pins).flatMap(([key, pin]) => (isForScheduler(key) ? [] : [[key, written[key] ?? pin]])),
  )
}

/** The trail that a partial run keeps of a reused task. Only a replacement also stands for the writes of its source. */
export function takeTrail(source: RunSoFar, task: OperatorTask, isReplacement: boolean): DatasetTrail {
  const trail = trailOfTask(source, task)
  return isReplacement ? trail : { read: trail.read, written: {} }
}
