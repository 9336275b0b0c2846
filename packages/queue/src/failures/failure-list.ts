/**
 * Lists and retries the failures in an application's journal. A retry goes claim, publish, remove. After a crash in between,
 * the failure is still listed, and its next retry sends the same call under the same id.
 */
import type { MessageSigner } from '@celeriac/celery'
import type { RetryTaskCallBody, TaskCallFilter, TaskCallOutcomeView } from '@celeriac/contracts'
import type { Broker, Clock, FailurePage, JournalContents, StoredFailure } from '@celeriac/core'
import type { Logger } from '@celeriac/runtime'
import { HistorySender } from '../history/history-sender.ts'
import type { AppJournal } from '../journal/app-journal.ts'
import { derivedIds } from '../worker/plain/settling/step-runner.ts'
import { matchesFilter, toRetriedCall } from './failure-views.ts'
import { alreadyRetried, publishFaults, refused, retryCauses } from './retry/retry-outcomes.ts'
import { planRetry, type RetryPlan } from './retry/retry-plan.ts'
import {
  chordResultsTask,
  failureBounds,
  markRetried,
  putEntry,
  readRecord,
  toRetryKey,
  toRetryPrefix,
} from './stored-failure.ts'

export interface FailureListDeps {
  readonly journal: AppJournal
  readonly clock: Clock
  readonly logger: Logger
  readonly prefix: string
  readonly signer: MessageSigner | null
  readonly replyTo: string | null
  readonly broker: () => Promise<Broker>
}

/** `isCause` marks the retry of a call for a replaced call. Its own causes are not followed, which rules out a cycle. */
type RetryRequest = RetryTaskCallBody & { readonly dry_run?: boolean; readonly isCause?: boolean }

const leaseMs = 30_000
/** Each failure may come with a message of 256 KiB. */
const pageSize = 50

const staysParked =
  'the original message stays parked or dead-lettered, so celeriac parked replay could run the call again'

const findRetryId = ({ entries }: JournalContents): string | undefined =>
  entries.find(({ name }) => name === 'sent')?.value

export class FailureList {
  readonly #deps: FailureListDeps
  #history: HistorySender | undefined

  constructor(deps: FailureListDeps) {
    this.#deps = deps
  }

  /** Yields the newest first, so a retry that fails meanwhile is not reached. `after` is where an earlier listing ended. */
  async *list(filter: TaskCallFilter, after?: FailurePage['before']): AsyncGenerator<StoredFailure, void> {
    const store = await this.#deps.journal.open()
    const since = Math.max(this.#oldest, filter.since === undefined ? 0 : Date.parse(filter.since))
    let before = after ?? (filter.until === undefined ? undefined : { at: Date.parse(filter.until), key: '' })
    do {
      const page = await store.listFailures({ task: filter.name, since, before, limit: pageSize })
      yield* page.filter((each) => each.task !== chordResultsTask && matchesFilter(readRecord(each), filter))
      const last = page[pageSize - 1]
      before = last && { at: last.at, key: last.key }
    } while (before !== undefined)
  }

  /** Finds the latest failure of an id. */
  async find(callId: string): Promise<StoredFailure | undefined> {
    return (
      await (await this.#deps.journal.open()).listFailures({ callId, since: this.#oldest, limit: 1 })
    )[0]
  }

  async retryIds(ids: readonly string[], request: RetryRequest): Promise<TaskCallOutcomeView[]> {
    const outcomes: TaskCallOutcomeView[] = []
    for (const id of new Set(ids)) {
      const failure = await this.find(id)
      outcomes.push(await (failure === undefined ? this.#explainMissing(id) : this.retry(failure, request)))
    }
    return outcomes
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
    const { journal } = this.#deps
    const key = (await (await journal.open()).findJournals(toRetryPrefix(id))).toSorted().at(-1)
    return key === undefined ? key : findRetryId(await journal.read(key))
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
    const earlierId = findRetryId(claims)
    if (earlierId !== undefined) return alreadyRetried(id, name, earlierId)
    const call = toRetriedCall(readRecord(failure))
    const byCauses =
      request.isCause !== true &&
      (await retryCauses(call, request, (ids) => this.retryIds(ids, { ...request, isCause: true })))
    if (byCauses) return byCauses
    const plan = planRetry(call, request, prefix, false, signer)
    if (typeof plan === 'string') return refused(id, name, plan)
    const isParked = call.reason === 'poison' || call.reason === 'malformed'
    const message = [plan.warning, isParked && staysParked].filter(Boolean).join('; ') || null
    const planned = { id, name, outcome: 'retried', reason: null, message, retried_as: null } as const
    return request.dry_run === true ? planned : this.#send(toRetryKey(failure), claims, plan, planned)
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
    const at = clock.now()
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
