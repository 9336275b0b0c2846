import { isStoreFailure, objectAt } from '@celeriac/artifacts'
import {
  AppError,
  listItems,
  messageOf,
  stringifyExact,
  valuesOf,
  type ArtifactRef,
  type OperatorTask,
  type Run,
} from '@celeriac/core'
import { isOutage } from '@celeriac/runtime'
import { failedForGood } from '../batch/incoming.ts'
import { itemListUri } from './attempt-message.ts'
import { failureOf } from './outbox.ts'
import { stillReady, type DispatchDeps, type PassOn, type ReadyAttempt } from './ready-attempt.ts'

const retryMs = 2_000
const partCharacters = 1_048_576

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
    const { artifacts, cache, clock, inbox, logger, store, putArtifact = putObject } = this.#deps
    const { run, runId, ordinal, attemptId, operator } = attempt
    const release = (next: PassOn): void => {
      this.#writing.delete(attemptId)
      if (!this.#isStopped) next(stillReady([attempt], cache))
    }
    this.#writing.add(attemptId)
    try {
      const uri = itemListUri(artifacts, { runId, operatorId: operator.id, attempt: attempt.attempt })
      await putArtifact(uri, spellList(run, ordinal, store))
    } catch (error) {
      if (!isStoreFailure(error) && !isOutage(error))
        return release(() => inbox.send(runId, failedForGood(attempt, failureOf(error))))
      const fields = { err: messageOf(error), run_id: runId, operator_id: operator.id }
      logger.warn(fields, 'list of items not stored; it is tried again')
      return void clock.after(retryMs, () => release((again) => this.prepare(again)))
    }
    release(this.#passOn)
  }
}

const isCollector = ({ operator }: ReadyAttempt): boolean => operator.forEach !== undefined

async function putObject(uri: string, content: AsyncIterable<string>): Promise<void> {
  const { store, key } = objectAt(uri)
  const encode = async function* (): AsyncGenerator<Uint8Array> {
    for await (const text of content) yield Buffer.from(text)
  }
  await store.upload(key, encode())
}

/** The JSON of the list, in parts. The worker makes a table of the values if no item has one for a port. */
async function* spellList(run: Run, ordinal: number, store: DispatchDeps['store']): AsyncGenerator<string> {
  const ports = run.plan.operators[ordinal]?.forEach?.tablePorts ?? []
  const items = listItems(run.tasks, ordinal).filter(({ state }) => state === 'succeeded')
  const hasTable = (port: number): boolean =>
    items.some(({ result }) => result?.outputs[port]?.type === 'Table')
  const needsValues = !ports.every(hasTable)
  let text = `{"ports":${JSON.stringify(ports)},"items":[`
  for (const [at, held] of items.entries()) {
    const task = needsValues && held.result?.unlisted ? await readWhole(run, held, store) : held
    text += (at === 0 ? '' : ',') + spellItem(task)
    if (text.length < partCharacters) continue
    yield text
    text = ''
  }
  yield `${text}]}`
}

async function readWhole(
  { head, plan }: Run,
  held: OperatorTask,
  store: DispatchDeps['store'],
): Promise<OperatorTask> {
  const operatorId = plan.operators[held.ordinal]?.id ?? ''
  const task = (await store.findOperatorTask({ runId: head.id, operatorId }))?.task
  const values = task?.result?.values ?? {}
  if (task !== undefined && held.result?.unlisted?.every((name) => Object.hasOwn(values, name))) return task
  throw new AppError(
    'TASK_INVALID_PARAMS',
    `the values of ${operatorId} are no longer stored; rerun that item`,
  )
}

function spellItem({ item, result }: OperatorTask): string {
  if (item === undefined || result === null) throw new TypeError('an item that has succeeded has a result')
  const outputs = Object.fromEntries(Object.entries(result.outputs).map(toOutput))
  const value = { index: item.index, item: item.value, outputs, values: valuesOf(result) }
  const form = { '.item': item.form ?? null, '.values': result.values_form ?? null }
  return stringifyExact({ value, form }, 'integer')
}

const toOutput = ([port, { uri, type }]: [string, ArtifactRef]) => [port, { uri, type }] as const
