import { ChurnMap, RecentMap } from '@celeriac/runtime'
import type { ReceivedTask } from './received-task.ts'

/** The line is copied without its used places when there are this many. */
const lineCut = 1_024

/** The tasks that a consumer holds, the line of those that wait for a slot, and how the last ones have ended. */
export class Reservations<Task extends ReceivedTask, End> {
  /** A repeated delivery is answered from here, by its key, instead of being run. */
  readonly ends: Map<string, End>
  /** The number of tasks that wait for a slot. */
  reserved = 0
  readonly #byKey = new ChurnMap<string, Task>()
  /** These are further calls with the key of one that is here. */
  readonly #copies = new Map<string, Set<Task>>()
  /** Withdrawn tasks stay in it and are skipped. A Set would walk over all it has forgotten before it finds its first. */
  #line: (Task | undefined)[] = []
  #nextInLine = 0
  /** Tasks that were passed over because their queue had no room. */
  readonly #passed = new Map<string, Task[]>()

  constructor(rememberedEnds: number) {
    this.ends = new RecentMap(rememberedEnds)
  }

  find(key: string): Task | undefined {
    return this.#byKey.get(key)
  }

  /** Finds the task of this key that passes the test, also among further calls with the same key. */
  findMatching(key: string, matches: (task: Task) => boolean): Task | undefined {
    const first = this.#byKey.get(key)
    if (first !== undefined && matches(first)) return first
    const copies = this.#copies.get(key)
    return copies && [...copies].find(matches)
  }

  all(state?: ReceivedTask['state']): readonly Task[] {
    const all = [...this.#byKey.values(), ...[...this.#copies.values()].flatMap((copies) => [...copies])]
    return state === undefined ? all : all.filter((task) => task.state === state)
  }

  add(task: Task): Task {
    if (this.#byKey.has(task.key))
      this.#copies.set(task.key, (this.#copies.get(task.key) ?? new Set<Task>()).add(task))
    else this.#byKey.set(task.key, task)
    return task
  }

  reserve(task: Task): void {
    this.reserveElsewhere(task)
    this.#line.push(task)
  }

  /** The task waits for a slot in another line than this one, and must be withdrawn before it starts. */
  reserveElsewhere(task: Task): void {
    task.state = 'reserved'
    this.reserved += 1
  }

  /** Takes the first task whose queue has room out of the line, and makes it active. */
  next(hasRoom?: (queue: string) => boolean): Task | null {
    if (this.#passed.size > 0)
      for (const [queue, passed] of this.#passed) {
        if (hasRoom?.(queue) === false) continue
        for (let first = passed.shift(); first !== undefined; first = passed.shift())
          if (first.state === 'reserved') return this.#activate(first)
        this.#passed.delete(queue)
      }
    while (this.#nextInLine < this.#line.length) {
      const first = this.#line[this.#nextInLine]
      // Messages are large, so the line must not keep those alive that have left it.
      this.#line[this.#nextInLine++] = undefined
      if (this.#nextInLine >= lineCut) this.#restartLine(this.#line.slice(this.#nextInLine))
      if (first?.state !== 'reserved') continue
      if (hasRoom?.(first.queue) !== false) return this.#activate(first)
      if (this.#passed.get(first.queue)?.push(first) === undefined) this.#passed.set(first.queue, [first])
    }
    return null
  }

  /** Gives the task that `next` would take, if no queue has been passed over. */
  peek(): Task | undefined {
    if (this.reserved === 0 || this.#passed.size > 0) return undefined
    while (this.#nextInLine < this.#line.length && this.#line[this.#nextInLine]?.state !== 'reserved')
      this.#line[this.#nextInLine++] = undefined
    return this.#line[this.#nextInLine]
  }

  /** Puts a task that has not started back at the head of the line. */
  restore(task: Task): void {
    task.state = 'reserved'
    this.reserved += 1
    this.#line.splice(this.#nextInLine, 0, task)
  }

  /** The task waits no longer, neither for a slot nor for its time. */
  withdraw(task: Task): void {
    task.cancelTimer?.()
    // While all slots are busy nobody calls `next`, and withdrawn tasks would pile up in the line.
    if (task.state === 'reserved' && --this.reserved === 0) {
      this.#restartLine([])
      this.#passed.clear()
    }
    task.state = 'leaving'
  }

  release(task: Task): void {
    this.withdraw(task)
    if (this.#byKey.get(task.key) === task) this.#byKey.delete(task.key)
    else {
      const copies = this.#copies.get(task.key)
      if (copies?.delete(task) === true && copies.size === 0) this.#copies.delete(task.key)
    }
  }

  #activate(task: Task): Task {
    this.reserved -= 1
    task.state = 'active'
    return task
  }

  #restartLine(line: (Task | undefined)[]): void {
    this.#line = line
    this.#nextInLine = 0
  }
}
