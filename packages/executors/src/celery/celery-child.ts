import type { Socket } from 'node:net'
import { constants } from 'node:os'
import {
  isUnread,
  type AheadCall,
  type Child,
  type ChildListener,
  type Job,
  type KillReason,
  type SettledEnd,
} from '@celeriac/queue/worker'
import type { CeleryParent } from './celery-parent.ts'
import type { CelerySettler } from './celery-settler.ts'
import { ChildInbox } from './child-inbox.ts'
import { ForkedProcess } from './forked-process.ts'
import { encodeCall, readEnd } from './frames.ts'
import type { SendAhead } from './send-ahead.ts'
import { endAfterRevocation, StartedCall } from './started-call.ts'

/** As in billiard, a child that must end gets SIGTERM, and SIGKILL after this time. */
const graceMs = 100

/** One forked Python process, which runs and settles one call at a time. */
export class CeleryChild implements Child {
  /** How many calls it has ended. */
  ends = 0
  /** The calls that follow the running one. */
  readonly ahead: { readonly call: AheadCall; readonly ticket: number }[] = []
  readonly #settler: CelerySettler
  readonly #sender: SendAhead
  readonly #process: ForkedProcess
  #inbox: ChildInbox | undefined
  #running: StartedCall | undefined
  #ticket: number | undefined
  /** Its call has turned out to be long, or it is being ended. */
  #takesNoMore = false
  /** Its call was killed or terminated, so the programs that it has started must end with it. */
  #isInterrupted = false

  constructor(
    parent: CeleryParent,
    settler: CelerySettler,
    sender: SendAhead,
    readyWithinS: number | null,
    pool: ChildListener,
  ) {
    // The pool must hear of a revoked call's end before it hears of the exit.
    let told: Promise<void> | undefined
    const end = (own: SettledEnd | undefined, rssBytes = 0): void => {
      const call = this.#running
      if (call === undefined) return
      const tell = (outcome: SettledEnd): void =>
        pool.onFrame({ kind: 'end', job: call.id, outcome, rssBytes })
      this.#running = undefined
      if (call.revocation !== undefined)
        told = call.revocation.then((revoked) => tell(own ? endAfterRevocation(revoked, own) : revoked))
      else if (own !== undefined) tell(own)
    }
    const onFrame = (given: unknown): void => {
      const frame = readEnd(given)
      if (this.#running === undefined) throw new TypeError('an end without a call')
      sender.noteEnded(this.#running.job.task.name, frame.end)
      this.ends += 1
      this.#takesNoMore = !sender.children.has(this)
      end(frame.end, frame.rss)
      this.#startNext()
    }
    const onConnected = (socket: Socket, ticketPipe: string): void => {
      this.#inbox = new ChildInbox(socket, ticketPipe)
      sender.children.add(this)
    }
    const onExiting = (): boolean => {
      this.stall()
      return this.#isInterrupted || this.#running !== undefined
    }
    const onExit = (detail: string): void => {
      this.#close()
      end(undefined)
      void Promise.resolve(told).then(() => pool.onExit(detail))
    }
    const onReady = (): void => pool.onFrame({ kind: 'ready' })
    const listener = { onConnected, onReady, onFrame, onExiting, onExit }
    this.#settler = settler
    this.#sender = sender
    this.#process = new ForkedProcess(parent, { isAsync: false, readyWithinS }, listener)
  }

  get pid(): number {
    return this.#process.pid
  }

  get wasSlow(): boolean {
    return this.#process.wasSlow
  }

  /** The frames of a TypeScript child mean nothing here. */
  send(): void {}

  /** The task of the last call that it has got, unless no call should wait behind that one. */
  get lastTask(): string | undefined {
    if (this.#takesNoMore || this.#running === undefined) return undefined
    return this.ahead.at(-1)?.call.name ?? this.#running.job.task.name
  }

  accepts(): boolean {
    const { heir } = this.#sender
    return heir === null ? this.ahead.length === 0 : heir === this
  }

  run(job: Job, id: number): void {
    if (this.#sender.heir !== this) {
      this.#ticket = this.#send(job.delivery, isUnread(job.request))
      this.#inbox?.flush()
    }
    this.#running = new StartedCall(job, id)
  }

  sendAhead(call: AheadCall): boolean {
    try {
      this.ahead.push({ call, ticket: this.#send(call.delivery, call.isUnread) })
      return true
    } catch {
      // Its headers do not fit into a frame, which `run` will report.
      return false
    }
  }

  /** Gives back the calls that it has not started. If one stays, the running call has ended and its end is on the way. */
  takeBack(): boolean {
    if (this.ahead.length === 0) return false
    const recalled = this.#inbox?.recall(this.#ticket)
    const first = this.ahead.findIndex(({ ticket }) => recalled?.has(ticket))
    if (first !== -1) this.#giveBack(first)
    return this.ahead.length > 0
  }

  stall(): void {
    this.#takesNoMore = true
    this.takeBack()
  }

  abort(limitS: number | undefined): void {
    if (this.#running === undefined || this.takeBack()) return
    this.#process.signal('SIGUSR1', 'process')
    void this.#settler.report(this.#running.job.delivery, { reason: 'soft_time_limit', detail: limitS })
  }

  /** A child without a call ends by itself when its connection is closed. */
  kill(reason?: KillReason): void {
    const call = this.#running
    this.#close()
    if (call === undefined) return this.#process.close()
    this.#isInterrupted = true
    if (reason === 'terminated')
      return call.terminate(this.#settler, this.pid, (signal) => this.#interrupt(signal))
    this.#process.signal('SIGTERM', 'group')
    this.#process.killAfter(graceMs)
  }

  #send(delivery: Job['delivery'], isBodyUnread: boolean): number {
    const encode = (ticket: number): readonly Uint8Array[] =>
      encodeCall({ type: 'run', ticket, isUnread: isBodyUnread }, delivery)
    return this.#inbox?.add(encode) ?? 0
  }

  /** The child goes on with this call by itself, so the worker only has to note its start. */
  #startNext(): void {
    const next = this.ahead.shift()
    if (next === undefined) return
    this.#inbox?.flushUpTo(next.ticket)
    this.#ticket = next.ticket
    this.#sender.heir = this
    try {
      next.call.start()
    } finally {
      this.#sender.heir = null
    }
  }

  #giveBack(from: number): void {
    for (const { call } of this.ahead.splice(from).toReversed()) call.giveBack()
  }

  #close(): void {
    this.#sender.children.delete(this)
    this.stall()
    this.#giveBack(0)
    this.#inbox?.close()
  }

  /** As in Celery, the task has as long as it needs to clean up. Only it knows the meaning of SIGUSR1. */
  #interrupt(signal: number): void {
    if (this.#running !== undefined)
      this.#process.signal(signal, signal === constants.signals.SIGUSR1 ? 'process' : 'group')
  }
}
