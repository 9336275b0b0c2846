import type { AheadCall, AheadSender, SettledEnd } from '@celeriac/queue/worker'
import { mostTickets } from './child-inbox.ts'

/** Longer calls would gain less than a tenth. */
const shortS = 0.002
/** A task's score rises with each short call, up to this, and falls with any other. Above half of it, the task is short. */
const topScore = 8
/** A child that has ended no call between two looks has met a long one. */
const lookMs = 5
const mostAhead = mostTickets / 2
/** A kill repeats each call that has started before its acknowledgement has left, and such a task may not expect that. */
const mostAheadIfEarly = 1
/** A large call that is taken back was copied in vain. */
const largestBytes = 262_144

interface BusyChild {
  readonly ends: number
  readonly ahead: readonly unknown[]
  readonly lastTask: string | undefined
  sendAhead(call: AheadCall): boolean
  takeBack(): boolean
  /** Takes no more calls until the running one has ended, and gives back those that wait. */
  stall(): void
}

/** Gives short calls to busy children, so that none idles while Node.js settles its last call and sends the next. */
export class SendAhead implements AheadSender {
  readonly children = new Set<BusyChild>()
  /** The child whose next call is being started. No other may take that call. */
  heir: BusyChild | null = null
  readonly #scores = new Map<string, number>()
  readonly #maxTasks: number
  readonly #seenEnds = new WeakMap<BusyChild, number>()
  #timer: NodeJS.Timeout | undefined

  constructor(maxTasksPerChild: number | null) {
    this.#maxTasks = maxTasksPerChild ?? Infinity
  }

  /** Python's own runtime leaves out the hand-over, which is slow on a busy machine. */
  noteEnded(name: string, { events }: SettledEnd): void {
    const runtimeS = events.find(([type]) => type === 'task-succeeded')?.[1]['runtime']
    const step = typeof runtimeS === 'number' && runtimeS < shortS ? 1 : -1
    this.#scores.set(name, Math.max(0, Math.min(topScore, (this.#scores.get(name) ?? 0) + step)))
  }

  send(call: AheadCall): boolean {
    const most = call.acksLate ? mostAhead : mostAheadIfEarly
    let chosen: BusyChild | undefined
    for (const child of this.children)
      if (child.ahead.length < (chosen?.ahead.length ?? most) && this.#isQuick(child)) chosen = child
    if (chosen === undefined || call.delivery.body.length > largestBytes) return false
    this.#timer ??= setInterval(() => this.#look(), lookMs).unref()
    return chosen.sendAhead(call)
  }

  recall(): void {
    for (const child of this.children) child.takeBack()
  }

  /** A call is sent only behind short ones, and only if the child will live to run it. */
  #isQuick({ lastTask, ends, ahead }: BusyChild): boolean {
    if (lastTask === undefined || ends + ahead.length + 2 > this.#maxTasks) return false
    return (this.#scores.get(lastTask) ?? 0) > topScore / 2
  }

  #look(): void {
    const waiting = [...this.children].filter(({ ahead }) => ahead.length > 0)
    for (const child of waiting) {
      if (this.#seenEnds.get(child) === child.ends) child.stall()
      this.#seenEnds.set(child, child.ends)
    }
    if (waiting.length > 0) return
    clearInterval(this.#timer)
    this.#timer = undefined
  }
}
