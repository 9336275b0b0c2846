import type { BlockingSession, Clock, Store } from '@celeriac/core'
import { Loop, type Logger, type Service } from '@celeriac/runtime'

const checkMs = 2_000
/** Nothing waits between a statement's timeout and its next try, so a check or two without the lock do not end it. */
const missesToEnd = 3

interface LockWatchDeps {
  readonly store: Pick<Store, 'findBlockingSession'>
  readonly clock: Clock
  readonly logger: Pick<Logger, 'warn' | 'info'>
}

export function describeLock({ pid, user, application, table, blocksCommits }: BlockingSession): string {
  const holder =
    pid === 0
      ? 'a prepared transaction'
      : `the PostgreSQL session ${pid} (user ${user || 'unknown'}, application ${application || 'unknown'})`
  return `${blocksCommits ? 'commits' : 'statements'} wait for a lock${table && ` on ${table}`}, held by ${holder}`
}

export const adviseOnLock = (pid: number): string =>
  pid === 0
    ? 'you commit or roll back the transaction that pg_prepared_xacts lists'
    : `that session ends its transaction, or you run SELECT pg_terminate_backend(${pid})`

/** Reports a transaction that blocks the schedulers at two checks. Shorter waits are normal. */
export class LockWatch implements Service {
  readonly name = 'lock-watch'
  readonly #deps: LockWatchDeps
  readonly #loop = new Loop()
  #suspect: BlockingSession | null = null
  #blocker: BlockingSession | null = null
  #misses = 0

  constructor(deps: LockWatchDeps) {
    this.#deps = deps
  }

  get blocker(): BlockingSession | null {
    return this.#blocker
  }

  async start(): Promise<void> {
    this.#loop.start(this.#deps.clock, checkMs, async () => {
      // An unreachable database is reported elsewhere.
      this.#note(await this.#deps.store.findBlockingSession().catch(() => null))
      return checkMs
    })
  }

  /** Does not wait for a check that hangs. */
  async stop(): Promise<void> {
    void this.#loop.stop()
  }

  #note(found: BlockingSession | null): void {
    const { logger } = this.#deps
    const isSame = (known: BlockingSession | null): boolean =>
      known?.pid === found?.pid && known?.transaction === found?.transaction
    if (found !== null && (isSame(this.#suspect) || isSame(this.#blocker))) {
      if (!isSame(this.#blocker)) logger.warn({ until: adviseOnLock(found.pid) }, describeLock(found))
      this.#blocker = found
      this.#misses = 0
    } else if (this.#blocker !== null && ++this.#misses >= missesToEnd) {
      logger.info({ session: this.#blocker.pid }, 'nothing waits for the lock any more')
      this.#blocker = null
    }
    this.#suspect = found ?? this.#suspect
  }
}
