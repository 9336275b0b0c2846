/**
 * A limit store on Redis can forget that a call was acknowledged: it restarts empty or from a snapshot, or it is unreachable
 * until the claim has expired. The call would then run again. So the broker keeps a log of these acknowledgements, in a queue
 * that nobody consumes. Workers read it only when they have reason to doubt the store.
 */
import { randomBytes } from 'node:crypto'
import { maxTaskBytes, type Broker, type Instant, type OutgoingMessage } from '@celeriac/core'
import { z } from 'zod'
import { parseJsonHeader } from '../json-header.ts'
import { CallBatcher } from '../result/postgres/call-batcher.ts'
import { logQueueOf } from '../revocation/revocation-log.ts'
import type { WorkerNode } from '../worker/node/worker-node.ts'

/** `at` is not earlier than any of its acknowledgements. Those up to `trimmedAt` may have been deleted. */
const entrySchema = z.object({
  tokens: z.array(z.string()),
  at: z.number(),
  trimmedAt: z.number().optional(),
})
type Entry = z.output<typeof entrySchema>

export interface Acknowledged {
  readonly tokens: ReadonlySet<string>
  /** The log is complete after this time. */
  readonly trimmedAt: Instant
}

const most = { tokens: 100_000, tokensPerMessage: 5_000, messages: 2_000 }
/** A worker looks at the length of the log at its first write, and then after this many. */
const writesPerLook = 200

type LogNode = Pick<WorkerNode, 'broker' | 'topology' | 'publisher' | 'clock' | 'logger'>

export class AckLog {
  readonly #node: LogNode
  readonly #queue: string
  readonly #tokenPrefix = randomBytes(6).toString('base64url')
  readonly #writes = new CallBatcher<string, null>((tokens) => this.#write(tokens), most.tokensPerMessage)
  /** Callers that come during a read share the next one, so each sees all that was written before it asked. */
  readonly #reads = new CallBatcher<null, Acknowledged>(async (askers) => {
    const found = await this.#read()
    return askers.map(() => found)
  }, Infinity)
  #tokens = 0
  #written = 0
  #known: { readonly epoch: number; readonly found: Acknowledged } | null = null

  constructor(node: LogNode) {
    this.#node = node
    this.#queue = nameQueue(node.topology.prefix)
  }

  /** Names one stay of a call in the store. Task ids can be used again, so they cannot serve. */
  newToken(): string {
    return this.#tokenPrefix + (this.#tokens++).toString(36)
  }

  /** Never rejects. */
  async add(token: string): Promise<void> {
    await this.#writes
      .add(token)
      .catch((err: unknown) => this.#node.logger.warn({ err }, 'the end of a limited call was not logged'))
  }

  /** @throws AppError BROKER_UNAVAILABLE */
  read(): Promise<Acknowledged> {
    return this.#reads.add(null)
  }

  /** Reads the log once for each `epoch` of the store, because a store can only lose data between two connections. */
  async readSince(epoch: number): Promise<Acknowledged> {
    if (this.#known?.epoch !== epoch) this.#known = { epoch, found: await this.read() }
    return this.#known.found
  }

  async #write(tokens: readonly string[]): Promise<readonly null[]> {
    const { broker, publisher, clock } = this.#node
    const message = encode(this.#queue, { tokens: [...tokens], at: clock.now() })
    if ((await publisher.deliver(message)) === 'unroutable') {
      await broker.declare({ queues: [logQueueOf(this.#queue)] })
      await publisher.deliver(message)
    }
    // A later writer merges the log if this one cannot.
    if (this.#written++ % writesPerLook === 0) this.#mergeIfLong().catch(() => undefined)
    return tokens.map(() => null)
  }

  async #read(): Promise<Acknowledged> {
    let entries: Entry[] = []
    await this.#node.broker.readAll?.(this.#queue, async (bodies) => {
      entries = parseEntries(bodies)
      return false
    })
    return { tokens: new Set(entries.flatMap(({ tokens }) => tokens)), trimmedAt: findTrimmedAt(entries) }
  }

  /** The merged messages are published before the others are deleted, so a crash leaves duplicates. */
  async #mergeIfLong(): Promise<void> {
    const { broker } = this.#node
    const [depth] = await broker.depths([this.#queue])
    if ((depth?.messages ?? 0) <= most.messages || depth?.consumers !== 0) return
    await broker.readAll?.(this.#queue, async (bodies) => {
      const outcomes = await broker.publish(
        merge(parseEntries(bodies)).map((entry) => encode(this.#queue, entry)),
      )
      return outcomes.every((outcome) => outcome === 'confirmed')
    })
  }
}

/** Writes to the log without a worker. Resolves with true when the broker has the entry. */
export async function logTokens(broker: Broker, prefix: string, entry: Entry): Promise<boolean> {
  await broker.declare({ queues: [logQueueOf(nameQueue(prefix))] })
  const [outcome] = await broker.publish([encode(nameQueue(prefix), entry)])
  return outcome === 'confirmed'
}

const nameQueue = (prefix: string): string => `${prefix}celeriac.acknowledged`

function encode(queue: string, entry: Entry): OutgoingMessage {
  const body = Buffer.from(JSON.stringify(entry))
  const properties = { contentType: 'application/json', persistent: true, maxBytes: maxTaskBytes }
  return { exchange: '', routingKey: queue, body, ...properties }
}

const parseEntries = (bodies: readonly Uint8Array[]): Entry[] =>
  bodies.flatMap((body) => parseJsonHeader(entrySchema, new TextDecoder().decode(body)) ?? [])

const findTrimmedAt = (entries: readonly Entry[]): Instant =>
  entries.reduce((latest, { trimmedAt = 0 }) => Math.max(latest, trimmedAt), 0)

/** Keeps the newest acknowledgements, in few messages. */
function merge(entries: readonly Entry[]): Entry[] {
  const all = entries
    .toSorted((left, right) => right.at - left.at)
    .flatMap(({ tokens, at }) => tokens.map((token) => ({ token, at })))
  const trimmedAt = Math.max(findTrimmedAt(entries), all[most.tokens]?.at ?? 0)
  const merged: Entry[] = []
  for (let from = 0; from < Math.min(all.length, most.tokens); from += most.tokensPerMessage) {
    const part = all.slice(from, from + most.tokensPerMessage)
    merged.push({ tokens: part.map(({ token }) => token), at: part[0]?.at ?? 0, trimmedAt })
  }
  return merged
}
