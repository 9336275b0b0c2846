import type { Client } from '@celeriac/client'
import type { RunView } from '@celeriac/contracts/http'
import { oneLine } from '../output/legible.ts'

const lookMs = 500
/** An explanation reads the whole run, and a pool may keep operators `ready` for hours. */
const askAgainMs = 5_000

/**
 * Warns of operators that fit on no worker. That changes no state, so the events of a run do not tell it. The server is
 * asked once at the beginning, and later only while an operator is `ready`.
 */
export class MisfitWatch {
  readonly #client: Client
  readonly #warn: (line: string) => void
  readonly #timer = setInterval(() => void this.#look(), lookMs)
  readonly #told = new Set<string>()
  #run: RunView | null = null
  #askedAt: number | null = null

  constructor(client: Client, warn: (line: string) => void) {
    this.#client = client
    this.#warn = warn
  }

  update(run: RunView): void {
    this.#run = run
  }

  stop(): void {
    clearInterval(this.#timer)
    this.#run = null
  }

  #isDue({ operators }: RunView): boolean {
    if (this.#askedAt === null) return operators.some(({ state }) => state === 'pending' || state === 'ready')
    if (Date.now() - this.#askedAt < askAgainMs) return false
    return operators.some(({ id, state }) => state === 'ready' && !this.#told.has(id))
  }

  async #look(): Promise<void> {
    const run = this.#run
    if (run === null || !this.#isDue(run)) return
    this.#askedAt = Date.now()
    // Faults of the server are reported by whoever follows the run.
    const explained = await this.#client
      .explainRun(run.id, { limit: 1_000 }, { timeoutMs: 5_000 })
      .catch(() => null)
    if (explained === null || this.#run === null) return
    const idsByCause = new Map<string, string[]>()
    for (const { operator_id: id, reasons } of explained.operators) {
      const cause = reasons.find(({ code }) => code === 'fits_nowhere' || code === 'no_connection')?.message
      if (cause === undefined || this.#told.has(id)) continue
      this.#told.add(id)
      idsByCause.set(cause, [...(idsByCause.get(cause) ?? []), id])
    }
    for (const [cause, [id, ...more]] of idsByCause)
      this.#warn(oneLine(`warning: ${id}${more.length > 0 ? ` (and ${more.length} more)` : ''}: ${cause}`))
  }
}
