/** What a worker and the child that runs its handlers say to each other: JSON with kombu's tagged values. */
import {
  decodeJson,
  encodeJson,
  type ResultTuple,
  type SignatureDict,
  type SignatureOptions,
  type TaskValue,
} from '@celeriac/celery'
import type { TraceContext } from '@celeriac/core'
import type { StepReply, StepRequest } from '../../durable/step-protocol.ts'
import type { HandlerOutcome } from '../plain/handler-outcome.ts'
import type { TaskRequest } from '../plain/app/task-context.ts'
import type { SettledEnd } from '../plain/settling/settler.ts'

export type ToChild =
  /** First: the modules with the tasks. */
  | { readonly kind: 'load'; readonly modules: readonly string[]; readonly relaysSpans: boolean }
  | {
      readonly kind: 'run'
      readonly job: number
      readonly request: TaskRequest
      readonly trace?: TraceContext
    }
  | { readonly kind: 'abort'; readonly job: number }
  | { readonly kind: 'reply'; readonly ask: number; readonly result: HostReply }
  | { readonly kind: 'refusal'; readonly ask: number; readonly message: string }

export type FromChild =
  | { readonly kind: 'ready' }
  /** The JSON of a span that has ended in the child. */
  | { readonly kind: 'span'; readonly span: string }
  | { readonly kind: 'broken'; readonly message: string }
  | {
      readonly kind: 'end'
      readonly job: number
      readonly outcome: HandlerOutcome | SettledEnd
      readonly rssBytes: number
    }
  | { readonly kind: 'ask'; readonly ask: number; readonly job: number; readonly what: ChildRequest }
  | {
      readonly kind: 'log'
      readonly job: number
      readonly level: 'debug' | 'info' | 'warn' | 'error'
      readonly fields: string
      readonly message: string
    }

export type HostReply = ResultTuple | StepReply | null

export type ChildRequest =
  | { readonly kind: 'journal'; readonly request: StepRequest }
  | { readonly kind: 'state'; readonly state: string; readonly meta: TaskValue }
  | { readonly kind: 'apply'; readonly signature: SignatureDict; readonly options: SignatureOptions }
  | { readonly kind: 'add_to_chord'; readonly signature: SignatureDict }

/** @throws AppError BROKER_MESSAGE_UNENCODABLE */
export const encodeFrame = (frame: ToChild | FromChild): string => encodeJson(frame, { nonFinite: 'write' })

export const decodeFrame = <Frame extends ToChild | FromChild>(text: string): Frame =>
  decodeJson(text) as unknown as Frame
