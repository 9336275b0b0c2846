import { backoffMs, type Instant } from '@celeriac/core'
import type { KeyFinder, KeySearchEnd, KnownKeys, SearchedTask } from '@celeriac/queue/worker'
import { sleep, systemClock as clock, type Logger } from '@celeriac/runtime'
import { hasKeyFunction, isOrdered, listMissingKeys, readFoundKeys } from './celery-limits.ts'
import { KeyProcess, type KeyAnswer } from './key-process.ts'
import type { Manifest, ManifestTask } from './manifest.ts'
import type { CeleryCommand } from './spawn-python.ts'

/** Each search holds a thread, and perhaps a database connection. */
const searchesPerTask = 4
/** A key that raises is tried again for this long. An ordered call holds up its queue meanwhile. */
const patienceMs = { ordered: 10_000, other: 60_000 }
const retryBackoff = { firstMs: 50, longestMs: 5_000 }
/** A call that has waited this long no longer counts against the prefetch, so that other tasks' calls can pass it. */
const slowMs = 200
const mostSlowCalls = 1_000

interface Waiting {
  readonly task: SearchedTask
  readonly since: Instant
}

/** Holds calls until Python has found their keys, and hands them on in their order of arrival. */
export class PythonKeys implements KeyFinder {
  readonly #tasks: ReadonlyMap<string, ManifestTask>
  readonly #spawn: () => KeyProcess
  readonly #logger: Logger
  /** Resolves when the latest call of a lane has been handed on. A task is a lane, and so are a queue's ordered calls. */
  readonly #lanes = new Map<string, Promise<void>>()
  readonly #searches = new Map<string, { running: number; readonly queued: (() => void)[] }>()
  readonly #waiting = new Set<Waiting>()
  #slowByQueue = new Map<string, number>()
  #process: KeyProcess | undefined
  #onSlowChange = (): void => {}
  #cancelWatch: (() => void) | undefined
  #isStopped = false

  constructor({ tasks, hostname }: Manifest, command: CeleryCommand, logger: Logger) {
    this.#tasks = new Map(tasks.map((task) => [task.name, task]))
    this.#spawn = () => new KeyProcess(command, { hostname })
    this.#logger = logger
  }

  start(onSlowChange: () => void): void {
    this.#onSlowChange = onSlowChange
    if ([...this.#tasks.values()].some(hasKeyFunction)) this.#process = this.#spawn()
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    this.#cancelWatch?.()
    await this.#process?.stop()
  }

  tryHold(task: SearchedTask, known: KnownKeys, resume: (end: KeySearchEnd) => void): boolean {
    const declared = this.#tasks.get(task.name)
    if (declared === undefined) return false
    const paths = listMissingKeys(declared, task.call, known)
    const lane = isOrdered(declared) ? `ordered ${task.queue}` : `task ${task.name}`
    if (paths.length === 0 && (known.isStored || !this.#lanes.has(lane))) return false
    const waiting = { task, since: clock.now() }
    const finish = (end: KeySearchEnd): void => {
      this.#waiting.delete(waiting)
      // It may have been revoked or given back meanwhile.
      if (task.state === 'scheduled' && !this.#isStopped) resume(end)
    }
    const toEnd = (answer: KeyAnswer | null): KeySearchEnd =>
      answer?.type === 'failed'
        ? { failure: answer.failure }
        : { found: { ...known.found, ...readFoundKeys(declared, answer?.values ?? {}) } }
    const [before, first] = [this.#lanes.get(lane), paths.length > 0 ? this.#search(task, paths) : null]
    const pass = async (): Promise<void> => {
      const [answer] = await Promise.all([first, before])
      if (answer?.type !== 'failed' || answer.is_final) return finish(toEnd(answer))
      if (isOrdered(declared))
        return finish(toEnd(await this.#searchAgain(waiting, paths, answer, patienceMs.ordered)))
      // A row that never comes must not hold up the other calls of its task.
      void this.#searchAgain(waiting, paths, answer, patienceMs.other).then((last) =>
        finish({ ...toEnd(last), seenAt: waiting.since }),
      )
    }
    const passed = pass().finally(() => this.#lanes.get(lane) === passed && this.#lanes.delete(lane))
    this.#lanes.set(lane, passed)
    this.#waiting.add(waiting)
    this.#cancelWatch ??= clock.after(slowMs, this.#countSlow)
    return true
  }

  whenOrdered(queue: string): Promise<void> | undefined {
    return this.#lanes.get(`ordered ${queue}`)
  }

  countSlow(queue: string): number {
    return Math.min(mostSlowCalls, this.#slowByQueue.get(queue) ?? 0)
  }

  readonly #countSlow = (): void => {
    const counts = new Map<string, number>()
    for (const { task, since } of this.#waiting)
      if (task.state === 'scheduled' && clock.now() - since >= slowMs)
        counts.set(task.queue, (counts.get(task.queue) ?? 0) + 1)
    this.#slowByQueue = counts
    this.#cancelWatch = this.#waiting.size > 0 ? clock.after(slowMs, this.#countSlow) : undefined
    this.#onSlowChange()
  }

  async #searchAgain(
    { task, since }: Waiting,
    paths: readonly string[],
    failed: KeyAnswer,
    limitMs: number,
  ): Promise<KeyAnswer | null> {
    let answer: KeyAnswer | null = failed
    // Even a call that has waited long behind others gets a second try.
    for (let tries = 0; answer?.type === 'failed' && !answer.is_final; tries++) {
      if (tries > 0 && clock.now() - since >= limitMs) break
      // The error's message may repeat an argument.
      const fields = { task: task.name, task_id: task.id, exc_type: answer.failure.exception.exc_type }
      if (tries === 5) this.#logger.warn(fields, "a call waits because its key's function raises an error")
      await sleep(backoffMs(retryBackoff, tries), clock)
      answer = await this.#search(task, paths)
    }
    return answer
  }

  /** Resolves with null if the call no longer waits. */
  async #search(task: SearchedTask, paths: readonly string[]): Promise<KeyAnswer | null> {
    const searches = this.#searches.get(task.name) ?? { running: 0, queued: [] }
    this.#searches.set(task.name, searches)
    if (searches.running < searchesPerTask) searches.running += 1
    else await new Promise<void>((resolve) => searches.queued.push(resolve))
    try {
      if (task.state !== 'scheduled' || this.#isStopped) return null
      if (this.#process?.hasEnded !== false) this.#process = this.#spawn()
      return await this.#process.find(task.name, paths, task.deliveries[0])
    } finally {
      const next = searches.queued.shift()
      if (next === undefined) searches.running -= 1
      else next()
    }
  }
}
