import { isStoreFailure, objectAt } from '@celeriac/artifacts'
import {
  listForm,
  listItems,
  messageOf,
  stringifyExact,
  valuesOf,
  type ArtifactRef,
  type Exact,
  type Run,
} from '@celeriac/core'
import { failedForGood } from '../batch/incoming.ts'
import { itemListUri } from './attempt-message.ts'
import { failureOf } from './outbox.ts'
import { stillReady, type DispatchDeps, type PassOn, type ReadyAttempt } from './ready-attempt.ts'

const retryMs = 2_000

/**
 * The attempt that collects the tables of a `for_each` reads its items from a file, because they would
 * not fit into its message. It is held here until that file is stored, and nothing else waits for it.
 */
export class ItemLists {
  readonly #deps: DispatchDeps
  readonly #passOn: PassOn
  /** The ids of the attempts that are held. */
  readonly #writing = new Set<string>()
  #isStopped = false

  constructor(deps: DispatchDeps, passOn: PassOn) {
    this.#deps = deps
    this.#passOn = passOn
  }

  /** Keeps the collecting attempts, and returns the others. */
  prepare(attempts: readonly ReadyAttempt[]): readonly ReadyAttempt[] {
    if (!attempts.some(isCollector)) return attempts
    for (const attempt of attempts)
      if (isCollector(attempt) && !this.#writing.has(attempt.attemptId)) void this.#write(attempt)
    return attempts.filter((attempt) => !isCollector(attempt))
  }

  holds(runId: string, ordinal: number): boolean {
    return this.#writing.has(this.#deps.cache.get(runId)?.run.tasks[ordinal]?.attemptId ?? '')
  }

  /** The next owner writes the lists of what stays `ready`. */
  stop(): void {
    this.#isStopped = true
  }

  async #write(attempt: ReadyAttempt): Promise<void> {
    const { artifacts, cache, clock, inbox, logger, putArtifact = putObject } = this.#deps
    const { run, runId, ordinal, attemptId, operator } = attempt
    const release = (next: PassOn): void => {
      this.#writing.delete(attemptId)
      if (!this.#isStopped) next(stillReady([attempt], cache))
    }
    this.#writing.add(attemptId)
    try {
      const uri = itemListUri(artifacts, { runId, operatorId: operator.id, attempt: attempt.attempt })
      await putArtifact(uri, stringifyExact(itemList(run, ordinal), 'integer'))
    } catch (error) {
      if (!isStoreFailure(error))
        return release(() => inbox.send(runId, failedForGood(attempt, failureOf(error))))
      const fields = { err: messageOf(error), run_id: runId, operator_id: operator.id }
      logger.warn(fields, 'list of items not stored; it is tried again')
      return void clock.after(retryMs, () => release((again) => this.prepare(again)))
    }
    release(this.#passOn)
  }
}

const isCollector = ({ operator }: ReadyAttempt): boolean => operator.forEach !== undefined

async function putObject(uri: string, content: string): Promise<void> {
  const { store, key } = objectAt(uri)
  await store.put(key, content)
}

function itemList({ plan, tasks }: Run, ordinal: number): Exact {
  const items = listItems(tasks, ordinal).flatMap(({ state, item, result }) => {
    if (state !== 'succeeded' || item === undefined || result === null) return []
    const outputs = Object.fromEntries(Object.entries(result.outputs).map(toOutput))
    const value = { index: item.index, item: item.value, outputs, values: valuesOf(result) }
    return { value, form: { '.item': item.form ?? null, '.values': result.values_form ?? null } }
  })
  const ports = plan.operators[ordinal]?.forEach?.tablePorts ?? []
  return {
    value: { ports, items: items.map(({ value }) => value) },
    form: { '.items': listForm(items.map(({ form }) => form)) },
  }
}

const toOutput = ([port, { uri, type }]: [string, ArtifactRef]) => [port, { uri, type }] as const
