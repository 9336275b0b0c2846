/**
 * A classic queue lives on one node of a cluster. While that node is down the queue is stranded: RabbitMQ keeps its name,
 * refuses its messages, and leaves every request that needs the queue's process unanswered for a minute.
 */
import type { Channel } from 'amqplib'
import type { Session } from './session.ts'

const strandedAfterMs = 2_000

export const stranded = Symbol('stranded')

/**
 * Waits for the answer to a request about a queue, or resolves with `stranded`. The request then stays pending. A queue
 * counts as stranded only if the broker answers something else meanwhile, which rules out a slow link or a busy event loop.
 */
export function answerOrStranded<T>(session: Session, request: Promise<T>): Promise<T | typeof stranded> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => {
      session.onChannel(async () => {}).then(() => resolve(stranded), reject)
    }, strandedAfterMs)
    void request.then(resolve, reject).finally(() => clearTimeout(timer))
  })
}

const unanswered = new WeakMap<Session, Set<string>>()

/** Remembers a stranded queue until its pending request ends, so that repeated questions neither wait nor use up channels. */
export function rememberStranded(session: Session, queue: string, request: Promise<unknown>): void {
  const queues = unanswered.get(session) ?? new Set()
  unanswered.set(session, queues.add(queue))
  const forget = (): void => void queues.delete(queue)
  request.then(forget, forget)
}

export const isKnownAsStranded = (session: Session, queue: string): boolean =>
  unanswered.get(session)?.has(queue) === true

/** Makes a request about a queue on a channel of its own. */
export async function askQueue<T>(
  session: Session,
  queue: string,
  ask: (channel: Channel) => Promise<T>,
): Promise<T | typeof stranded> {
  if (isKnownAsStranded(session, queue)) return stranded
  const request = session.onChannel(ask)
  const answer = await answerOrStranded(session, request)
  if (answer === stranded) rememberStranded(session, queue, request)
  return answer
}
