import type { AsyncResult, Celeriac } from '@celeriac/queue'
import type { Start } from './reference-model.ts'
import type { Abilities, Scenario } from './scenario.ts'

/** A message of a handler or a worker process. See model-app.mjs and model-worker.mjs. */
export interface Report extends Partial<Start> {
  readonly event: string
  readonly isFailure?: boolean
  readonly line?: string
  readonly code?: number
  readonly dueAt?: number
  readonly ms?: number
}

/** The system that plays one scenario. */
export interface Session {
  readonly app: Celeriac
  /** The test has this long, on the subject's clock, for something that the model says must happen. */
  readonly patienceMs: number
  readonly isPunctual: boolean
  now(): number
  /** Lets the workers work for this long. */
  pass(ms: number): Promise<void>
  call(call: object, isUndeclared?: boolean): Promise<AsyncResult>
  /** Reports an `answer` when the call has ended. */
  watch(id: string, result: AsyncResult): void
  command(worker: string, order: object): void
  /** The number of calls that wait in lines. */
  countLimited(): Promise<number>
  /** Resolves when the workers have handled the control commands so far. */
  hearFrom(workers: readonly string[]): Promise<void>
  start(worker: string): Promise<void>
  end(worker: string, how: 'stop' | 'abort' | 'kill'): Promise<void>
  wipe(): Promise<void>
  close(): Promise<void>
}

export interface Subject {
  readonly name: string
  abilities(seed: number): Abilities
  open(scenario: Scenario, report: (report: Report) => void): Promise<Session>
}

export const answerOf = (id: string, status: string, result: unknown): Report => ({
  event: 'answer',
  id,
  token: status === 'REVOKED' ? null : status === 'SUCCESS' ? String(result) : (result as Error).message,
  isFailure: status === 'FAILURE',
})
