/** No store has all calls. This file turns what each one holds into a sighting, and adds the sightings up. */
import { callHeader, decodeJson, newCall, parseIdentity, readIdentity, readTask } from '@celeriac/celery'
import type { CallIdentity, MessageCodec, TaskCall, TaskMeta, TaskObject, TaskValue } from '@celeriac/celery'
import type {
  FoundMessages,
  FoundWaits,
  JournalContents,
  LinedCall,
  LineEntry,
  StoredFailure,
} from '@celeriac/core'
import { describeSteps } from '../durable/describe-call.ts'
import { JournalState } from '../durable/journal-records.ts'
import { findLeftSince } from '../durable/left-calls.ts'
import { readInput } from '../failures/failure-input.ts'
import { readRecord } from '../failures/stored-failure.ts'
import { encodeInput, findTags } from '../history/call-input.ts'
import type { CallRecord } from '../history/call-records.ts'
import type { SearchedCall } from '../history/find-secrets.ts'
import type { HistoryPolicies } from '../history/history-options.ts'
import { identifyReceived } from '../identity/identify-calls.ts'
import type { CallNote } from '../limits/call-note.ts'
import { decodeMessage } from '../limits/stored-call.ts'
import { freeLine } from '../limits/stores/line-text.ts'
import type { CallWait, FoundCall } from './found-call.ts'

export interface Sighting extends Partial<Omit<FoundCall, 'state'>> {
  readonly state: FoundCall['state']
  /** False for a state that was recorded earlier, which the call may have left. */
  readonly isCertain: boolean
  /** Absent if the source does not tell the calls of one id apart. */
  readonly identity?: CallIdentity | undefined
  /** When an end was stored. */
  readonly endedAt?: number
  /** A worker holds the message, and may not have started it. */
  readonly isHeld?: boolean
}

export interface Reader {
  readonly policies: HistoryPolicies
  readonly codec: MessageCodec
  readonly now: number
}

const endsOfStatus: Readonly<Record<string, FoundCall['state']>> = {
  SUCCESS: 'succeeded',
  FAILURE: 'failed',
  REVOKED: 'revoked',
}
const waitKinds: Readonly<Record<string, CallWait['kind']>> = {
  sleep: 'sleep',
  waitFor: 'event',
  call: 'child',
}

export const hasEnded = ({ state }: Pick<FoundCall, 'state'>): boolean =>
  Object.values(endsOfStatus).includes(state)

const inQueue = (dueAt: number, now: number): Pick<Sighting, 'state' | 'dueAt'> =>
  dueAt > now ? { state: 'delayed', dueAt: new Date(dueAt) } : { state: 'queued' }

/** A task that is not declared here may be sensitive, so only its worker's own records show its arguments. */
function readArguments(call: SearchedCall, { policies }: Reader): Pick<Sighting, 'input' | 'tags'> {
  if (!policies.of(call.task).isDeclared) return {}
  return { input: decodeJson(encodeInput(call, policies) ?? 'null'), tags: findTags(call, policies) ?? [] }
}

/** A message in a format that this application does not accept still shows its task and its state. */
export function ofMessage(message: FoundMessages['messages'][number], reader: Reader): Sighting {
  const { queue, isHeld, body, headers: { id, task } = {} } = message
  const seen = {
    id: id as string,
    task: typeof task === 'string' ? task : null,
    queue,
    isHeld,
    isCertain: true,
  }
  let call: TaskCall
  try {
    call = identifyReceived(readTask(message, reader.codec.decodeBody(message)), body)
  } catch {
    return { ...seen, state: 'queued' }
  }
  const facts = { identity: readIdentity(call), retries: call.retries, ...readArguments(call, reader) }
  return { ...seen, ...facts, ...inQueue(Date.parse(call.eta ?? ''), reader.now) }
}

const ofStoredMessage = (text: string, queue: string, reader: Reader): Sighting =>
  ofMessage({ ...decodeMessage(text), queue, isHeld: false }, reader)

export function ofLinedCall({ queue, line, note, message, isClaimed }: LinedCall, reader: Reader): Sighting {
  const seen = ofStoredMessage(message, queue, reader)
  const { awayUntil, replaced } = JSON.parse(note) as CallNote
  // The entry only keeps a key for the call's retry or replacement.
  if (awayUntil !== undefined) return { ...seen, state: replaced ? 'running' : 'queued', isCertain: false }
  if (isClaimed || line === freeLine) return { ...seen, state: isClaimed ? 'running' : 'queued' }
  return {
    ...seen,
    state: 'waiting',
    waitsFor: [{ kind: 'limit', name: null, since: null, until: null, childIds: [] }],
  }
}

export function ofWait(
  wait: FoundWaits['waits'][number],
  { entries, now }: JournalContents,
  reader: Reader,
): Sighting {
  const message = decodeMessage((JSON.parse(wait.message) as LineEntry).message)
  const seen = ofMessage({ ...message, queue: wait.queue, isHeld: false }, reader)
  // The journal of a left call still shows its last wait, which may be over.
  const since = findLeftSince(message.headers)
  if (since !== null && wait.dueAt > now) {
    const code: CallWait = { kind: 'code', name: null, since, until: null, childIds: [] }
    return { ...seen, state: 'waiting', dueAt: null, waitsFor: [code] }
  }
  const waitsFor = describeSteps(new JournalState(entries))
    .filter(({ state }) => state === 'waiting')
    .map(({ kind, name, at, dueAt, childIds }) => {
      return {
        kind: waitKinds[kind] ?? 'step',
        name,
        since: new Date(at),
        until: dueAt === null ? null : new Date(dueAt),
        childIds,
      }
    })
  if (wait.dueAt <= now || waitsFor.length === 0) return { ...seen, ...inQueue(wait.dueAt, now) }
  const dueAt = Math.min(...waitsFor.map(({ until }) => until?.getTime() ?? Infinity))
  return { ...seen, state: 'waiting', waitsFor, dueAt: dueAt === Infinity ? null : new Date(dueAt) }
}

export function ofResult(meta: TaskMeta, reader: Reader): Sighting {
  const { status, name, args, kwargs, queue = null, retries = null, celeriac_call: text } = meta
  const end = endsOfStatus[status]
  const hasArguments = name !== undefined && Array.isArray(args) && meta.sensitive !== true
  return {
    ...(/^(?:PENDING|RECEIVED|RETRY)$/.test(status)
      ? inQueue(Date.parse(meta.eta ?? ''), reader.now)
      : { state: 'running' }),
    ...(end && { state: end, endedAt: Date.parse(meta.date_done ?? '') }),
    ...(hasArguments && readArguments(newCall('', name, args as TaskValue[], kwargs as TaskObject), reader)),
    isCertain: end !== undefined,
    identity: text === undefined ? text : parseIdentity(text, meta.task_id),
    task: name ?? null,
    queue,
    retries,
  }
}

export function ofRecord(id: string, { result }: TaskMeta, { now }: Reader): Sighting {
  const { identity, state, eta, input = 'null', ...facts } = JSON.parse(result as string) as CallRecord
  return {
    ...facts,
    ...(state === 'queued' ? inQueue(Date.parse(eta ?? ''), now) : { state }),
    queue: facts.queue ?? null,
    input: decodeJson(input),
    identity: parseIdentity(identity, id),
    isCertain: hasEnded({ state }),
  }
}

export function ofFailure(failure: StoredFailure, { policies, codec }: Reader): Sighting {
  const record = readRecord(failure)
  const { id, name: task, queue = null, retries, at: endedAt } = record
  const text = record.kept?.[callHeader]
  const facts = { task, queue, retries, tags: record.tags ?? [], input: readInput(record, policies, codec) }
  const identity = text === undefined ? text : parseIdentity(text, id)
  return { ...facts, state: 'failed', isCertain: true, identity, endedAt }
}

/** Python's calls have no time. One that is still in a queue is then taken for the latest. */
const timeOf = (each: Sighting): number =>
  each.identity?.time ?? (each.isCertain && !hasEnded(each) ? Infinity : each.endedAt || 0)

/**
 * Keeps the sightings of the latest call with the id, so that one call's state is never shown with another's arguments. The
 * first one decides the state: an end, then a place where the call is now, and then a recorded state.
 */
export function selectLatest(all: readonly Sighting[]): readonly Sighting[] {
  const identified = all.filter(({ identity }) => identity !== undefined)
  const latest = identified.toSorted((a, b) => timeOf(b) - timeOf(a) || 0)[0]
  const isSame = ({ identity, endedAt = Infinity }: Sighting): boolean =>
    latest === undefined ||
    (identity === undefined
      ? !(endedAt + 1 < timeOf(latest))
      : identity.instance.text === latest.identity?.instance.text)
  const rankOf = (each: Sighting): number => (each.isCertain ? Number(!hasEnded(each)) : 2)
  return all.filter(isSame).toSorted((a, b) => rankOf(a) - rankOf(b))
}

export function toFoundCall(id: string, sightings: readonly Sighting[]): FoundCall {
  const first: Sighting = sightings[0] ?? { state: 'unknown', isCertain: false }
  const { state, isCertain, dueAt = null, waitsFor = [] } = first
  const pick = <Key extends keyof FoundCall>(key: Key): NonNullable<Sighting[Key]> | null =>
    sightings.find((each) => (each[key] ?? null) !== null)?.[key] ?? null
  const tags = sightings.find((each) => each.tags?.length)?.tags ?? []
  const facts = {
    task: pick('task'),
    queue: pick('queue'),
    retries: pick('retries'),
    tags,
    input: pick('input'),
  }
  return { id, state, isCertain, ...facts, dueAt, waitsFor, retriedAs: null }
}
