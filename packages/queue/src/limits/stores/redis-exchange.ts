import type { LineAnswer, LineClaim, LineEntry, LineExchange } from '@celeriac/core'

export type ExchangeReply = readonly [answer: string, ...messages: (string | null)[]]

type ScriptClaim = readonly [
  id: string,
  holder: string,
  line: string,
  group: string,
  note: string,
  generation: number | false,
  returns: number | false,
  startInMs: number | false,
]

type ScriptAnswer = Omit<LineAnswer, 'now' | 'claims'> & {
  readonly now: string
  readonly claims?: readonly ScriptClaim[]
}

/** Messages are left out after this many exchanges in a row have stored none, so few exchanges are sent twice. */
const trustedStreak = 8

/** Writes exchanges for their script, and reads its answers. Calls that start at once need no message in the store. */
export class RedisExchanges {
  /** How many exchanges of each queue in a row have started all their entries. */
  readonly #streaks = new Map<string, number>()

  async run(
    exchange: LineExchange,
    send: (request: string, messages: readonly string[]) => Promise<ExchangeReply | null>,
  ): Promise<LineAnswer> {
    const { queue, entries, slots } = exchange
    const request = encodeRequest(exchange)
    let streak = this.#streaks.get(queue) ?? 0
    let reply: ExchangeReply | null = null
    if (streak >= trustedStreak && entries.length <= slots) {
      reply = await send(request, [])
      if (reply === null) streak = -4 * trustedStreak
    }
    reply ??= (await send(
      request,
      entries.map(({ message }) => message),
    )) as ExchangeReply
    const answer = decodeAnswer(reply)
    const started = answer.claims.filter(({ message }) => message === null).length
    if (entries.length > 0)
      this.#streaks.set(queue, started === entries.length ? streak + 1 : Math.min(streak, 0))
    return answer
  }
}

const encodeRequest = ({ rules: _rules, ends, entries, ...rest }: LineExchange): string =>
  JSON.stringify({
    ...rest,
    ends: ends.map((end) =>
      end.place === undefined ? end : { ...end, place: { ...end.place, rank: String(end.place.rank) } },
    ),
    entries: entries.map(encodeEntry),
  })

function encodeEntry(entry: LineEntry): readonly unknown[] {
  const { id, line, group, note, rank, delayMs, generation, priority, hasCopy, isOrdered = false } = entry
  return [id, line, group, note, String(rank), delayMs, generation, priority, hasCopy, isOrdered]
}

function decodeAnswer([text, ...messages]: ExchangeReply): LineAnswer {
  const { now, claims = [], ...answer } = JSON.parse(text) as ScriptAnswer
  const decodeClaim = (
    [id, holder, line, group, note, generation, returns, startInMs]: ScriptClaim,
    index: number,
  ): LineClaim => ({
    id,
    holder,
    line,
    group,
    note,
    generation: Number(generation),
    returns: Number(returns),
    startInMs: Number(startInMs),
    message: messages[index] ?? null,
  })
  return { ...answer, now: Number(now), claims: claims.map(decodeClaim) }
}
