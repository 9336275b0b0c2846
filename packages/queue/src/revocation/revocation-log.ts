/**
 * Revocations that are stored in the broker, beside the messages that they cover. Every worker can read them there, whatever
 * its backend, and without a scheduler. The log is a queue that nobody consumes. Writers append to it, and a reader that finds
 * many messages merges them. It publishes the merged ones before it deletes the others, so a crash leaves duplicates.
 */
import { AppError, maxTaskBytes, type Broker, type Clock, type Instant, type QueueSpec } from '@celeriac/core'
import { z } from 'zod'
import type { Revocation, RevocationStore } from '../result/result-backend.ts'
import { callFilterSchema, type RevokedFilter } from './call-filter.ts'

const revocationSchema = z.object({
  id: z.string(),
  at: z.number(),
  isReplaced: z.boolean(),
  /** Without it, the revocation is kept for ever. */
  expiresAt: z.number().optional(),
  /** The id is that of an operator's attempt, which is never used again. */
  isAttempt: z.literal(true).optional(),
})
const entrySchema = z.object({
  revocations: z.array(revocationSchema).default([]),
  filters: z.array(callFilterSchema).default([]),
})

type LoggedRevocation = z.output<typeof revocationSchema>

interface LogContent {
  readonly revocations: readonly LoggedRevocation[]
  readonly filters: readonly RevokedFilter[]
}

const revocationsPerMessage = 5_000
/** The log is merged when it has this many messages more than it needs. */
const mostSpareMessages = 200
/** Runs are cancelled all the time, so their attempts cannot be kept for ever. */
const attemptsKeptMs = 90 * 86_400_000
/** Each reading counts as a return, and RabbitMQ 4 would drop a message after 20 of them. */
const deliveryLimit = 2_000_000_000

/** Describes a queue for `Broker.readAll`. */
export const logQueueOf = (name: string): QueueSpec => ({
  name,
  type: 'quorum',
  isSingleActiveConsumer: true,
  deliveryLimit,
})

/** @internal */
export class RevocationLog {
  /** A broker in memory ends with the process of its workers, which have heard every revocation. */
  readonly isAvailable: boolean
  readonly #broker: Broker
  readonly #queue: string
  readonly #clock: Pick<Clock, 'now'>

  constructor(broker: Broker, prefix: string, clock: Pick<Clock, 'now'>) {
    this.isAvailable = broker.isDurable && broker.readAll !== undefined
    this.#broker = broker
    this.#queue = `${prefix}celeriac.revocations`
    this.#clock = clock
  }

  /** @throws AppError BROKER_UNAVAILABLE */
  async add({ revocations = [], filters = [] }: Partial<LogContent>): Promise<void> {
    if (!this.isAvailable || revocations.length + filters.length === 0) return
    await this.#append({ revocations, filters })
    // The revocation is stored, and a later reader merges the log if this one cannot.
    await this.#mergeIfLong().catch(() => undefined)
  }

  /** Revokes attempts of operators. @throws AppError BROKER_UNAVAILABLE */
  addAttempts(ids: readonly string[]): Promise<void> {
    const at = this.#clock.now()
    const fields = { at, isReplaced: false, expiresAt: at + attemptsKeptMs, isAttempt: true } as const
    return this.add({ revocations: ids.map((id) => ({ id, ...fields })) })
  }

  /** Gives the latest revocation of each id, oldest first. @throws AppError BROKER_UNAVAILABLE */
  async read(): Promise<LogContent> {
    let content: LogContent = { revocations: [], filters: [] }
    await this.#visit(async (found) => {
      content = found
      return false
    })
    return content
  }

  /** Gives the log the form of an application's store. */
  asStore(keepMs: number | null): RevocationStore {
    const read = async (): Promise<readonly Revocation[]> => (await this.read()).revocations
    return {
      add: (added) =>
        this.add({
          revocations: added.map((each) =>
            keepMs === null ? each : { ...each, expiresAt: each.at + keepMs },
          ),
        }),
      find: async (id) => (await read()).find((each) => each.id === id) ?? null,
      remove: (spent) => {
        const times = new Map(spent.map(({ id, at }) => [id, at]))
        return this.#visit(({ revocations, filters }) =>
          this.#append({ revocations: revocations.filter(({ id, at }) => times.get(id) !== at), filters }),
        )
      },
      async *pages() {
        yield await read()
      },
    }
  }

  async #mergeIfLong(): Promise<void> {
    const [depth] = await this.#broker.depths([this.#queue])
    // While somebody else reads the log, its length is unknown.
    if ((depth?.messages ?? 0) <= mostSpareMessages || depth?.consumers !== 0) return
    await this.#visit(async (content, messages) => {
      const needed = content.revocations.length / revocationsPerMessage
      return messages > needed + mostSpareMessages && this.#append(content)
    })
  }

  /** The messages that were read are deleted if `use` resolves with true. */
  async #visit(use: (content: LogContent, messages: number) => Promise<boolean>): Promise<void> {
    if (!this.isAvailable) return
    await this.#broker.readAll?.(this.#queue, (bodies) =>
      use(merge(bodies, this.#clock.now()), bodies.length),
    )
  }

  async #append({ revocations, filters }: LogContent): Promise<true> {
    const entries: Partial<LogContent>[] = filters.length === 0 ? [] : [{ filters }]
    for (let from = 0; from < revocations.length; from += revocationsPerMessage)
      entries.push({ revocations: revocations.slice(from, from + revocationsPerMessage) })
    const messages = entries.map((entry) => ({
      exchange: '',
      routingKey: this.#queue,
      contentType: 'application/json',
      persistent: true,
      body: Buffer.from(JSON.stringify(entry)),
      maxBytes: maxTaskBytes,
    }))
    let outcomes = await this.#broker.publish(messages)
    if (outcomes.includes('unroutable')) {
      await this.#broker.declare({ queues: [logQueueOf(this.#queue)] })
      outcomes = await this.#broker.publish(messages)
    }
    if (outcomes.every((outcome) => outcome === 'confirmed')) return true
    throw new AppError('BROKER_UNAVAILABLE', 'the broker did not store the revocation')
  }
}

function merge(bodies: readonly Uint8Array[], now: Instant): LogContent {
  const entries = bodies.flatMap((body) => parseEntry(body) ?? [])
  const byId = new Map<string, LoggedRevocation>()
  for (const each of entries.flatMap(({ revocations }) => revocations)) {
    const known = byId.get(each.id)
    const isLater = known === undefined || (each.at >= known.at && known.isAttempt !== true)
    if (isLater && (each.expiresAt ?? Infinity) > now) byId.set(each.id, each)
  }
  const filters = new Map(
    entries.flatMap((entry) => entry.filters).map((each) => [JSON.stringify(each), each]),
  )
  return { revocations: [...byId.values()].toSorted((a, b) => a.at - b.at), filters: [...filters.values()] }
}

/** A message that some other program has put there must not keep workers from starting. */
function parseEntry(body: Uint8Array): LogContent | undefined {
  try {
    return entrySchema.parse(JSON.parse(new TextDecoder().decode(body)))
  } catch {
    return undefined
  }
}
