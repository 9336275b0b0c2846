import { AppError, listPauseKeys } from '@celeriac/core'
import { systemClock } from '@celeriac/runtime'
import { hostname } from 'node:os'
import { LamportClock } from '../control/lamport-clock.ts'
import type { StopListening } from '../control/private-queue.ts'
import { RevocationLog } from '../revocation/revocation-log.ts'
import { Consumers } from './consumers.ts'
import { Patience } from './delivery/patience.ts'
import { ResultPublisher } from './delivery/result-publisher.ts'
import { controlCommands } from './node/control-commands.ts'
import { Greetings } from './node/greetings.ts'
import { Heartbeat } from './node/heartbeat.ts'
import { LoggedRevocations } from './node/logged-revocations.ts'
import { Mingle } from './node/mingle.ts'
import { QueuePauses } from './node/queue-pauses.ts'
import { listenToControl } from './node/remote-control.ts'
import { RevokedIds } from './node/revoked-ids.ts'
import type { WorkerNode } from './node/worker-node.ts'
import type { WorkerExtension, WorkerOptions } from './worker-options.ts'

const defaultDrainTimeoutMs = 30_000

export function createWorkerNode(options: WorkerOptions): WorkerNode {
  const { nodeName: worker, broker, topology, clock = systemClock, version = '0' } = options
  const logger = options.logger.child({ component: 'worker', worker })
  const patience = new Patience(clock, logger)
  const shared = { worker, broker, topology, clock, logger, version, patience }
  const publisher = new ResultPublisher(shared, patience)
  const revocationLog = new RevocationLog(broker, topology.prefix, clock)
  return {
    ...shared,
    publisher,
    revoked: new RevokedIds(clock),
    revocationLog,
    logicalClock: new LamportClock(),
  }
}

/**
 * A worker is a node (remote control, heartbeat, events and revocations on one broker connection) with its consumers.
 *   new ── start ──▶ running ── stop ──▶ draining ── all told, or drain timeout ──▶ stopped
 *                       └──────────── abort ─────────────┴────────────────────────▶ stopped
 * On `stop`, what has not started goes back to the queue at once, and what runs may finish until the drain timeout. What
 * still runs then is ended and handed back: its delivery to the queue, its lease to the engine. Such a task is neither failed
 * nor revoked; another worker gets it with the same attempt number. `abort` is the same with a timeout of zero and SIGKILL.
 * In Celery's words `stop` is the soft shutdown, warm when the timeout is long enough for every task, and `abort` the cold one.
 */
export class Worker {
  readonly nodeName: string
  state: 'new' | 'starting' | 'running' | 'draining' | 'stopped' = 'new'
  readonly #options: WorkerOptions
  readonly #node: WorkerNode
  readonly #consumers: Consumers
  readonly #mingle: Mingle
  readonly #revocations: LoggedRevocations
  readonly #greetings: Greetings
  readonly #heartbeat: Heartbeat
  readonly #pauses: QueuePauses
  #blockedFor: string | undefined
  #stopControl?: StopListening
  #starting: Promise<void> | null = null
  #stopping: Promise<void> | null = null
  #aborting: Promise<void> | null = null

  constructor(node: WorkerNode, options: WorkerOptions, extensions: readonly WorkerExtension[]) {
    this.nodeName = node.worker
    this.#options = options
    this.#node = node
    this.#consumers = new Consumers(this.#node, options, extensions)
    this.#heartbeat = new Heartbeat(this.#node, this.#consumers, options.plain?.heartbeatIntervalS ?? null)
    const keys = listPauseKeys(node.worker, options.site?.host ?? hostname(), options.site?.labels)
    this.#pauses = new QueuePauses(node, this.#consumers, keys, () => this.setBlocked(this.#blockedFor))
    this.#mingle = new Mingle(this.#node)
    this.#revocations = new LoggedRevocations(node, this.#consumers)
    this.#greetings = new Greetings(this.#node, options.plain?.app.revocations?.scope.keepMs ?? null)
  }

  get isConsuming(): boolean {
    return this.#consumers.plain?.isConsuming ?? true
  }

  get plain(): Consumers['plain'] {
    return this.#consumers.plain
  }

  counts(): Consumers['counts'] {
    return this.#consumers.counts
  }

  setBlocked(reason: string | undefined): void {
    this.#blockedFor = reason
    for (const extension of this.#consumers.extensions)
      extension.setBlocked(this.#consumers.pausedFor ?? reason)
    if (this.state === 'running') void this.#heartbeat.tell('worker-heartbeat')
  }

  start(): Promise<void> {
    if (this.state !== 'new') return Promise.reject(new AppError('INTERNAL_ERROR', 'a worker starts once'))
    this.state = 'starting'
    this.#starting = this.#start()
    return this.#starting
  }

  stop(): Promise<void> {
    return (this.#stopping ??= this.#stop())
  }

  abort(): Promise<void> {
    return (this.#aborting ??= this.#abort())
  }

  async #start(): Promise<void> {
    const commands = controlCommands({
      ...this.#node,
      consumers: this.#consumers,
      heartbeat: this.#heartbeat,
      pauses: this.#pauses,
      app: this.#options.plain?.app,
      startedAt: this.#node.clock.now(),
      shutDown: this.#options.onShutdown ?? (() => void this.stop()),
    })
    try {
      await Promise.all(this.#executors().map((executor) => executor.start()))
      const hasPeers = this.#options.plain?.mingles !== false && (await this.#mingle.hasPeers())
      this.#stopControl = await listenToControl(
        this.#node,
        new Map([...commands, ...Object.entries(this.#options.commands ?? {})]),
        this.#greetings,
        (isListening) => {
          this.#greetings.noteGap()
          this.#revocations.onListening(isListening)
          this.plain?.revocations.onListening(isListening)
          if (isListening) this.#pauses.refresh()
        },
      )
      await this.#revocations.start()
      if (hasPeers) await this.#mingle.catchUp()
      await this.#greetings.start()
      await this.#pauses.start(this.#options.plain?.queues ?? [])
      await this.#consumers.start()
    } catch (error) {
      await this.#consumers.stopTaking()
      await this.#stopListening()
      await this.#consumers.plain?.close()
      await this.#stopExecutors()
      this.state = 'stopped'
      throw error
    }
    // A worker that was told to stop while it started does not announce itself.
    if (this.state !== 'starting') return
    this.state = 'running'
    if (this.#options.sendsHeartbeats !== false) this.#heartbeat.start()
    for (const extension of this.#consumers.extensions)
      extension.onRunning?.(() => void this.#heartbeat.tell('worker-heartbeat'))
    this.#consumers.plain?.autoscaler?.start()
    const { concurrency } = this.#options
    this.#node.logger.info({ queues: this.#consumers.queues, concurrency }, 'worker started')
  }

  async #stop(): Promise<void> {
    if (this.state === 'new' || this.state === 'starting') return this.abort()
    if (this.state !== 'running') return
    const { broker, clock, logger } = this.#node
    this.state = 'draining'
    logger.info(this.counts(), 'worker is stopping; it takes no more tasks')
    const cancelTimeout = clock.after(this.#options.drainTimeoutMs ?? defaultDrainTimeoutMs, () => {
      logger.warn(this.counts(), 'the drain timeout is over; running tasks go back to the queue')
      this.#handBack(false)
    })
    await this.#consumers.drain()
    cancelTimeout()
    if (this.#aborting !== null) return
    await this.#stopListening()
    this.#heartbeat.stop()
    // A farewell that nobody can hear must not hold up the end.
    if (broker.state === 'open') await this.#heartbeat.tell('worker-offline')
    await this.#consumers.plain?.close()
    await this.#stopExecutors()
    this.state = 'stopped'
    logger.info(this.counts(), 'worker stopped')
  }

  async #abort(): Promise<void> {
    const startedFrom = this.state
    if (startedFrom === 'new') this.state = 'stopped'
    if (startedFrom === 'new' || startedFrom === 'stopped') return
    this.state = 'draining'
    this.#heartbeat.stop()
    this.#handBack(true)
    // First nothing new is taken; then the processes are killed, and what they ran settles as handed back.
    const emptied = this.#consumers.drain()
    await this.#stopExecutors()
    await emptied
    // A start that is under way ends by the lack of executors and children, or has nothing left to do.
    await this.#consumers.plain?.close()
    await this.#mingle.stop()
    await this.#starting?.catch(() => {})
    await this.#stopListening()
    await this.#consumers.plain?.close()
    this.state = 'stopped'
    if (startedFrom !== 'starting') this.#node.logger.warn('worker aborted')
  }

  #handBack(isAborted: boolean): void {
    this.#node.patience.abandon()
    for (const task of this.#consumers.held('active')) task.handBack(isAborted)
  }

  async #stopListening(): Promise<void> {
    this.#pauses.stop()
    this.#revocations.stop()
    await this.#greetings.stop()
    await this.#stopControl?.()
    for (const extension of this.#consumers.extensions) await extension.stop?.()
    await this.#mingle.stop()
  }

  #executors(): WorkerExtension['services'] {
    return [...new Set(this.#consumers.extensions.flatMap(({ services }) => services))]
  }

  async #stopExecutors(): Promise<void> {
    for (const executor of this.#executors()) {
      try {
        await executor.stop()
      } catch (err) {
        this.#node.logger.error({ err, executor: executor.name }, 'an executor did not stop cleanly')
      }
    }
  }
}
