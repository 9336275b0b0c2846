/**
 * Lists and retries the failures in an application's journal. A retry goes claim, publish, remove. After a crash in between,
 * the failure is still listed, and its next retry sends the same call under the same id.
 */
import type { MessageSigner } from '@celeriac/celery'
import type { RetryTaskCallBody, TaskCallFilter, TaskCallOutcomeView } from '@celeriac/contracts'
import type { Broker, Clock, FailurePage, Instant, JournalContents, StoredFailure } from '@celeriac/core'
import type { Logger } from '@celeriac/runtime'
import { HistorySender } from '../history/history-sender.ts'
import type { AppJournal } from '../journal/app-journal.ts'
import { derivedIds } from '../worker/plain/settling/step-runner.ts'
import { matchesFilter, toRetriedCall } from './failure-views.ts'
import { findMark, readMarks } from './retry/retry-marks.ts'
import { alreadyRetried, outOfOrder, publishFaults, refused, retryCauses } from './retry/retry-outcomes.ts'
import { findPlace, planRetry, type RetriedCall, type RetryPlan } from './retry/retry-plan.ts'
import {
  chordResultsTask,
  failureBounds,
  markRetried,
  putEntry,
  readRecord,
  toRetryKey,
} from './stored-failure.ts'

export interface FailureListDeps {
  readonly journal: AppJournal
  readonly clock: Clock
  readonly logger: Logger
  readonly prefix: string
  readonly signer: MessageSigner | null
  readonly replyTo: string | null
  readonly broker: () => Promise<Broker>
  /** Gives the time of a retry, after the revocations that the application has made. @default the clock's */
  readonly now?: () => Instant
  readonly onOutOfOrder?: (id: string, message: string) => void
}

/** `isCause` marks the retry of a call for a replaced call. Its own causes are not followed, which rules out a cycle. */
type RetryRequest = RetryTaskCallBody & { readonly dry_run?: boolean; readonly isCause?: boolean }

const leaseMs = 30_000
/** Each failure may come with a message of 256 KiB. */
const pageSize = 50

const staysParked =
  'the original message stays parked or dead-lettered, so celeriac parked replay could run the call again'

/** `place` is the time by which the list is sorted. */
export type ListedFailure = StoredFailure & { readonly place: number }

type Place = Pick<ListedFailure, 'callId' | 'key' | 'place'> & { readonly lane: unknown }

function readCall(failure: StoredFailure): RetriedCall {
  const record = readRecord(failure)
  return { ...toRetriedCall(record), startedAt: record.started_at ?? record.at, keptHeaders: record.kept }
}

/** Calls of one millisecond differ by microseconds, so those are the unit. */
function toPlace(failure: StoredFailure): Place {
  const { order, lane } = findPlace(readCall(failure))
  return { callId: failure.callId, key: failure.key, place: Math.round(order * 1_000), lane }
}

const byPlace = (left: Omit<Place, 'callId' | 'lane'>, right: Omit<Place, 'callId' | 'lane'>): number =>
  left.place - right.place || Number(left.key > right.key) - Number(left.key < right.key)

export class FailureList {
  readonly #deps: FailureListDeps
  #history: HistorySender | undefined
  /** The failures of each task that keep an order, oldest first. They are read once, so that a loop stays linear. */
  readonly #ordered = new Map<string, Promise<Place[]>>()

  constructor(deps: FailureListDeps) {
    this.#deps = deps
  }

  /** Yields the newest first, so a retry that fails meanwhile is not reached. `after` is where an earlier listing ended. */
  async *list(filter: TaskCallFilter, after?: FailurePage['before']): AsyncGenerator<ListedFailure, void> {
    const store = await this.#deps.journal.open()
    const since = Math.max(this.#oldest, filter.since === undefined ? 0 : Date.parse(filter.since))
    let before = after ?? (filter.until === undefined ? undefined : { at: Date.parse(filter.until), key: '' })
    do {
      const page = await store.listFailures({ task: filter.name, since, before, limit: pageSize })
      for (const each of page)
        if (each.task !== chordResultsTask && matchesFilter(readRecord(each), filter))
          yield { ...each, place: each.at }
      const last = page[pageSize - 1]
      before = last && { at: last.at, key: last.key }
    } while (before !== undefined)
  }

  /** Yields the failures that there are now, in the order in which their calls were made. Only their keys are held in memory. */
  async *listOldestFirst(
    filter: TaskCallFilter,
    after?: FailurePage['before'],
  ): AsyncGenerator<ListedFailure, void> {
    const store = await this.#deps.journal.open()
    for (const { callId, key, place } of await this.#listPlaces(filter)) {
      if (after !== undefined && byPlace({ key, place }, { key: after.key, place: after.at }) <= 0) continue
      let page: readonly StoredFailure[] = []
      do page = await store.listFailures({ callId, before: page.at(-1), limit: pageSize })
      while (page.length === pageSize && !page.some((each) => each.key === key))
      yield* page.filter((each) => each.key === key).map((each) => ({ ...each, place }))
    }
  }

  async #listPlaces(filter: TaskCallFilter): Promise<Place[]> {
    const places: Place[] = []
    for await (const failure of this.list(filter)) places.push(toPlace(failure))
    return places.sort(byPlace)
  }

  /** Finds the latest failure of an id. */
  async find(callId: string): Promise<StoredFailure | undefined> {
    return (
      await (await this.#deps.journal.open()).listFailures({ callId, since: this.#oldest, limit: 1 })
    )[0]
  }

  /** Sends the oldest first, and answers in the order of `ids`. */
  async retryIds(ids: readonly string[], request: RetryRequest): Promise<TaskCallOutcomeView[]> {
    const outcomes = new Map<string, TaskCallOutcomeView | null>(ids.map((id) => [id, null]))
    const found: (Place & { readonly failure: StoredFailure })[] = []
    for (const id of outcomes.keys()) {
      const failure = await this.find(id)
      if (failure === undefined) outcomes.set(id, await this.#explainMissing(id))
      else found.push({ ...toPlace(failure), failure })
    }
    for (const { callId, failure } of found.sort(byPlace))
      outcomes.set(callId, await this.retry(failure, request))
    return [...outcomes.values()].filter((outcome) => outcome !== null)
  }

  async retry(failure: StoredFailure, request: RetryRequest): Promise<TaskCallOutcomeView> {
    const outcome = await this.#decide(failure, request)
    if (outcome.retried_as !== null && request.dry_run !== true)
      await markRetried(this.#deps.journal, failure, outcome.retried_as)
    return outcome
  }

  get #oldest(): number {
    return Math.max(0, Math.floor(this.#deps.clock.now()) - failureBounds.keepMs)
  }

  /** Finds the id of a call's latest retry. */
  async findRetry(id: string): Promise<string | undefined> {
    const marks = (await readMarks(this.#deps.journal, id)).at(-1)
    return marks && findMark(marks, 'sent')?.value
  }

  async #explainMissing(id: string): Promise<TaskCallOutcomeView> {
    const retryId = await this.findRetry(id)
    if (retryId !== undefined) return alreadyRetried(id, null, retryId)
    return { ...refused(id, null, 'not_found'), message: 'no failure with this id is kept' }
  }

  async #decide(failure: StoredFailure, request: RetryRequest): Promise<TaskCallOutcomeView> {
    const { journal, prefix, signer } = this.#deps
    const { callId: id, task: name } = failure
    const claims = await journal.read(toRetryKey(failure))
    const earlierId = findMark(claims, 'sent')?.value
    if (earlierId !== undefined) return alreadyRetried(id, name, earlierId)
    const call = readCall(failure)
    const byCauses =
      request.isCause !== true &&
      (await retryCauses(call, request, (ids) => this.retryIds(ids, { ...request, isCause: true })))
    if (byCauses && byCauses.retried_as !== null && request.dry_run !== true)
      await putEntry(journal, toRetryKey(failure), 'partial')
    if (byCauses) return byCauses
    const plan = planRetry(call, request, prefix, false, signer)
    if (typeof plan === 'string') return refused(id, name, plan)
    const isParked = ['poison', 'malformed', 'unknown_task'].includes(call.reason ?? '')
    const disorder = await this.#checkOrder(failure, request.dry_run === true)
    const message = [plan.warning, disorder, isParked && staysParked].filter(Boolean).join('; ') || null
    const planned = { id, name, outcome: 'retried', reason: null, message, retried_as: null } as const
    return request.dry_run === true ? planned : this.#send(toRetryKey(failure), claims, plan, planned)
  }

  /** Warns if the retry overtakes an older failed call with which it keeps an order. */
  async #checkOrder(failure: StoredFailure, isDryRun: boolean): Promise<string | null> {
    const own = toPlace(failure)
    if (own.lane === undefined) return null
    const listing = this.#ordered.get(failure.task) ?? this.#listPlaces({ name: failure.task })
    this.#ordered.set(failure.task, listing)
    const places = await listing
    const first = places.find(({ lane }) => lane === own.lane)
    const index = places.findIndex(({ key }) => key === own.key)
    if (index >= 0) places.splice(index, 1)
    if (first === undefined || byPlace(first, own) >= 0) return null
    if (!isDryRun) this.#deps.onOutOfOrder?.(failure.callId, outOfOrder(first.callId))
    return outOfOrder(first.callId)
  }

  /** Claims are numbered, so two requests that have read the same entries compete for one name. */
  async #send(
    key: string,
    { entries, now }: JournalContents,
    plan: RetryPlan,
    planned: TaskCallOutcomeView,
  ): Promise<TaskCallOutcomeView> {
    const { journal, clock, logger, prefix, replyTo } = this.#deps
    const { id, name } = planned
    const retryId = derivedIds(key)()
    const at = this.#deps.now?.() ?? clock.now()
    const message = plan.toMessage(retryId, at, replyTo)
    const broker = await this.#deps.broker()
    const last = entries.at(-1)
    const isTaken = last?.value === 'claimed' && now < last.at + leaseMs
    if (isTaken || !(await putEntry(journal, key, String(entries.length), 'claimed')))
      return refused(id, name, 'in_progress')
    const [outcome = 'unknown'] = await broker.publish([message])
    if (outcome === 'confirmed') {
      // A scheduler would otherwise offer the failure for another retry until a worker has reported this one.
      const attempt = { id: retryId, name: name ?? '', retries: 0, nesting: 0, queue: plan.queue }
      this.#history ??= new HistorySender({ broker, prefix, clock, logger })
      if (this.#history.takesRecords) {
        this.#history.add(() => ({ ...attempt, state: 'waiting', at, sent_at: at, retry_of: id }))
        await this.#history.flush()
      }
      return { ...planned, retried_as: retryId }
    }
    await putEntry(journal, key, String(entries.length + 1), 'released')
    return refused(id, name, publishFaults[outcome])
  }
}
