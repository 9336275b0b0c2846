/** Implements `app.findCall()` and `app.waiting()`. Both only read. */
import { AppError, type Broker } from '@celeriac/core'
import { z } from 'zod'
import { check } from '../app/app-options.ts'
import type { Connections } from '../app/connections.ts'
import type { DeclaredTasks } from '../app/declared-tasks.ts'
import type { ControlClient } from '../control/control-client.ts'
import { describeDurableCall } from '../durable/describe-call.ts'
import { journalPrefixOf } from '../durable/journal-records.ts'
import { FailureList } from '../failures/failure-list.ts'
import { findRetryResult } from '../failures/retry/retry-marks.ts'
import { callRecordIdOf } from '../history/call-records.ts'
import { HistoryPolicies } from '../history/history-options.ts'
import type { AppLimits } from '../limits/app-limits.ts'
import { copyIdOf } from '../result/own-results.ts'
import type { FoundCall, WaitingFilter } from './found-call.ts'
import { hasEnded, ofFailure, ofLinedCall, ofMessage, ofRecord, ofResult, ofWait } from './sightings.ts'
import { selectLatest, toFoundCall, type Reader, type Sighting } from './sightings.ts'

export interface LookupDeps {
  readonly connections: Connections
  readonly tasks: DeclaredTasks
  readonly limits: AppLimits
  readonly control: ControlClient
}

const pageSize = 50
/** The worker that holds a call gets this many seconds to say whether it has started it. */
const askTimeoutS = 0.25

const name = z.string().min(1)
const filterSchema = z.strictObject({ task: name, queue: name, tag: name }).partial()

const openReader = async ({ connections, tasks }: LookupDeps): Promise<Reader> => ({
  policies: new HistoryPolicies(connections.options, tasks),
  codec: (await connections.encoding.get()).codec,
  now: connections.clock.now(),
})

/** This list only reads, so it needs nothing to send a retry with. */
function openFailures({ connections, limits: { journal } }: LookupDeps): FailureList {
  const { clock, logger } = connections
  const broker = (): Promise<Broker> => connections.connectBroker()
  return new FailureList({ journal, clock, logger, broker, prefix: '', signer: null, replyTo: null })
}

export async function findCall(id: string, deps: LookupDeps): Promise<FoundCall> {
  check(name, id, 'findCall() needs the id of a call')
  // No store takes such an id, and PostgreSQL would refuse the question.
  if (id.includes('\0')) return { ...toFoundCall(id, []), isCertain: true }
  const { connections, limits } = deps
  const [sightings, revocation] = await Promise.all([search(id, deps), connections.revocations.find(id)])
  let call = toFoundCall(id, sightings)
  const madeAt = sightings.find(({ identity }) => identity)?.identity?.instance.appliedAt ?? 0
  // The call stays where it is until a worker discards it, but it will not run.
  if (
    revocation?.isReplaced === false &&
    madeAt <= revocation.at &&
    /queued|delayed|waiting/.test(call.state)
  )
    call = { ...call, state: 'revoked', dueAt: null, waitsFor: [] }
  if (!limits.journal.isAvailable || !/failed|revoked|unknown/.test(call.state)) return call
  const retriedAs = await findRetryResult(limits.journal, id)
  if (retriedAs === undefined) return call
  return { ...call, retriedAs, ...(call.state === 'unknown' && { state: 'failed', isCertain: true }) }
}

async function search(id: string, deps: LookupDeps): Promise<readonly Sighting[]> {
  const { connections, tasks, limits } = deps
  const reader = await openReader(deps)
  const stored = await readStores(id, reader, deps)
  const known = selectLatest(stored)
  const [first] = known
  const { instance, time } = known.find(({ identity }) => identity)?.identity ?? {}
  // A chosen id may have a newer call at the broker.
  if (first?.isCertain === true && instance?.text === '') return known
  const found = await (
    await connections.connectBroker()
  ).findMessages?.({
    id,
    queues: [...connections.listQueues(), ...known.flatMap(({ queue }) => queue ?? [])],
    instance: first !== undefined && hasEnded(first) ? undefined : instance?.text,
    madeAt: time ?? undefined,
    dueAt: known.find(({ dueAt }) => dueAt)?.dueAt?.getTime(),
  })
  const messages = await Promise.all(
    (found?.messages ?? []).map((message) => askHolder(ofMessage(message, reader), known, deps)),
  )
  const isPlaced = messages.length > 0 && messages.every(({ isCertain }) => isCertain)
  // The call may have moved from the broker to a store since that was read.
  const all = selectLatest([
    ...(isPlaced || found === undefined ? stored : await readStores(id, reader, deps)),
    ...messages,
  ])
  if (all[0]?.isCertain === true || messages.length > 0 || found?.isComplete !== true) return all
  // A call that is acknowledged early runs without a message. Any other has left its recorded state, as after a purge.
  if (all[0]?.state === 'running' || all.some(hasEnded)) return all
  const mayBeElsewhere =
    all.length > 0 ||
    connections.options.outbox !== undefined ||
    tasks.names().some((task) => tasks.find(task)?.declared.acksLate === false) ||
    (await limits.readCalls(id)) === null
  return [{ state: 'unknown', isCertain: !mayBeElsewhere }, ...all]
}

async function readStores(id: string, reader: Reader, deps: LookupDeps): Promise<readonly Sighting[]> {
  const { connections, limits } = deps
  const { journal } = limits
  const backend = connections.backend.name === 'disabled' ? null : await connections.startedBackend.get()
  const [metas, lined, failure, parked, durable, unsent] = await Promise.all([
    backend?.find([id, callRecordIdOf(id)]),
    limits.readCalls(id),
    journal.isAvailable ? openFailures(deps).find(id) : undefined,
    journal.isAvailable ? readWaits(journalPrefixOf(id), '', reader, deps) : undefined,
    describeDurableCall(journal, id),
    connections.outbox?.find(id),
  ])
  const [meta, record] = [metas?.get(id), metas?.get(callRecordIdOf(id))]
  const recorded = record && ofRecord(id, record, reader)
  // The first success of an id stays, so a later call stores its states in a copy.
  const instance = recorded?.identity?.instance
  const copies = instance?.appliedAt == null ? undefined : await backend?.find([copyIdOf(id, instance)])
  // Without a record, nothing leads to the copy of a later success.
  const mayHideSuccess = meta?.status === 'SUCCESS' && recorded === undefined
  const { state = 'active', task = null } = durable ?? {}
  const isOpen = state === 'active' || state === 'waiting' || state === 'replaced'
  return [
    ...[...(copies?.values() ?? []), ...(meta ? [meta] : [])]
      .map((each) => ofResult(each, reader))
      .filter(hasEnded),
    ...(failure ? [{ ...ofFailure(failure, reader), isCertain: !mayHideSuccess }] : []),
    ...(parked?.sightings ?? []),
    ...(unsent ?? []).map((message) =>
      ofMessage({ ...message, queue: message.routingKey, isHeld: false }, reader),
    ),
    ...(lined ?? [])
      .map((each) => ofLinedCall(each, reader))
      .toSorted((a, b) => Number(b.isCertain) - Number(a.isCertain)),
    ...(recorded ? [recorded] : []),
    ...(meta ? [ofResult(meta, reader)] : []),
    ...(durable ? [{ state: isOpen ? 'running' : state, isCertain: false, task } as const] : []),
  ]
}

/** Workers fetch calls ahead, so only the holder of a message knows whether it runs. */
async function askHolder(
  seen: Sighting,
  known: readonly Sighting[],
  { control }: LookupDeps,
): Promise<Sighting> {
  const { id = '', isHeld, state, identity, retries } = seen
  if (isHeld !== true || state === 'delayed') return seen
  const own = known.find(
    (each) => each.identity?.instance.text === identity?.instance.text && each.retries === retries,
  )
  if (own?.state === 'running') return { ...seen, state: 'running' }
  const answered = new AbortController()
  let said: unknown
  const onReply = (_node: string, answer: unknown): void => {
    said ??= (answer as Record<string, readonly unknown[] | undefined> | null)?.[id]?.[0]
    if (said !== undefined) answered.abort()
  }
  const options = { timeout: askTimeoutS, signal: answered.signal, onReply }
  await control.request('query_task', { ids: [id] }, options).catch(() => undefined)
  return { ...seen, state: said === 'reserved' ? 'queued' : 'running', isCertain: said !== undefined }
}

async function readWaits(
  prefix: string,
  after: string,
  reader: Reader,
  { limits: { journal } }: LookupDeps,
): Promise<{ readonly sightings: readonly Sighting[]; readonly next: string | null }> {
  const { waits, next } = await (await journal.open()).findWaits(prefix, after, pageSize)
  const sightings = await Promise.all(
    waits.map(async (wait) => ofWait(wait, await journal.read(wait.key), reader)),
  )
  return { sightings, next }
}

export async function* listWaitingCalls(
  filter: WaitingFilter,
  deps: LookupDeps,
): AsyncGenerator<FoundCall, void> {
  check(filterSchema, filter, 'the options of waiting() are invalid')
  const { task, queue, tag } = filter
  const reader = await openReader(deps)
  if (tag !== undefined && !deps.tasks.names().some((each) => reader.policies.of(each).hasTags))
    throw new AppError(
      'CONFIG_INVALID',
      'waiting calls are found by tag only in an application that declares their tags',
    )
  for (let after: string | null = ''; after !== null;) {
    const page = await readWaits('call:', after, reader, deps)
    after = page.next
    yield* page.sightings
      .map((each) => toFoundCall(each.id ?? '', [each]))
      .filter((call) => call.task === (task ?? call.task) && call.queue === (queue ?? call.queue))
      .filter(({ tags }) => tag === undefined || tags.includes(tag))
  }
}
