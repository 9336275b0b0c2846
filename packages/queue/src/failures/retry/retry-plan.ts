/**
 * Decides whether a recorded call can be retried, and makes the new message. A retry gets a new id, because the old one
 * holds a stored failure, may be revoked, and has used up its retries.
 */
import { headersSentAgain } from '@celeriac/broker'
import {
  defined,
  newCall,
  rescuesHeader,
  signatureHeader,
  without,
  writeTask,
  type EncodedBody,
  type MessageSigner,
  type TaskObject,
} from '@celeriac/celery'
import type { RetryTaskCallBody } from '@celeriac/contracts'
import { retryOfHeader, type HistoryMessage } from '@celeriac/contracts/task-messages'
import { maxTaskBytes, type JsonObject, type OutgoingMessage, type RecordedCallDetails } from '@celeriac/core'
import { derivedId } from '@celeriac/runtime'
import type { Resending } from '../../revocation/call-time.ts'
import { answersStep } from '../answers-step.ts'
import { checkedHeader } from '../../app/unknown-keys.ts'
import { causesHeader, journalHeader, laneHeader, resumesHeader, callKeyHeader } from '../failure-headers.ts'
import { isPresumed, unfinishedStates } from './call-states.ts'
import { hasNewArguments, readArguments } from './given-arguments.ts'
import { isReservedQueue } from './reserved-queues.ts'
import { parseReprArguments } from './repr-arguments.ts'
import {
  hasFollowers,
  isOperatorOfRun,
  markFailedPart,
  noFollowers,
  renewFollowers,
  reportsToChord,
} from './retry-followers.ts'
import { findTime, identifyRetry, type FailedIdentity } from './retried-identity.ts'
import type { RetryRefusal } from './retry-refusals.ts'
import { encodeBody, openBody, type CallBody } from './stored-body.ts'

export type RetriedCall = Pick<
  RecordedCallDetails,
  'taskId' | 'name' | 'state' | 'source' | 'queue' | 'reason'
> &
  Pick<RecordedCallDetails, 'rootId' | 'parentId' | 'args' | 'kwargs' | 'message'> &
  Pick<FailedIdentity, 'sentAt' | 'startedAt'> & {
    readonly callKey?: string | undefined
    /** The failure list keeps these also if the message is withheld. */
    readonly keptHeaders?: JsonObject | undefined
  }

export interface RetryPlan {
  readonly queue: string
  /** An effect of the retry that the user did not ask for. */
  readonly warning: string | null
  /** The same id gives the same call. `now` is the time of the retry. */
  readonly toMessage: (retryId: string, now?: number, replyTo?: string | null) => OutgoingMessage
}

/** Headers and body of the new call, before it has an id. */
interface Content {
  readonly headers: JsonObject
  readonly priority?: number
  readonly warning?: string
  readonly isChordMember?: boolean
  readonly encode: (retryId: string, resending?: Resending) => EncodedBody
}

const hiddenArguments = { argsrepr: '(...)', kwargsrepr: '{...}' }
const followersUnknown =
  'any chain, callbacks, time limits and headers of the original call are not known, and are left out'

const mayStillRun = 'no worker reported the end of the original call, so it may still run'

const chordGoesOn = 'its chord goes on once every failed member has been retried and has succeeded'

/** A call whose replacement has failed is retried by retrying these calls. It is null for any other call. */
export function findCauses({ reason, message }: RetriedCall): readonly string[] | null {
  const stored = reason === 'dependency' ? readStoredMessage(message) : ''
  const ids = typeof stored === 'string' ? null : stored.headers[causesHeader]
  return Array.isArray(ids) && ids.length > 0 ? ids.map(String) : null
}

const toIdentity = (call: RetriedCall, stored: HistoryMessage | string): FailedIdentity => ({
  ...call,
  headers: { ...(typeof stored !== 'string' && stored.headers), ...call.keptHeaders },
})

/** Where a failed call stands among others. Only a call that keeps its order has a lane. */
export function findPlace(call: RetriedCall): { readonly order: number; readonly lane: unknown } {
  const identity = toIdentity(call, readStoredMessage(call.message))
  return { order: findTime(identity) ?? 0, lane: identity.headers[laneHeader] }
}

export function planRetry(
  call: RetriedCall,
  options: RetryTaskCallBody,
  prefix: string,
  isOperator = false,
  signer: MessageSigner | null = null,
): RetryPlan | RetryRefusal {
  if (unfinishedStates.includes(call.state)) return 'unfinished'
  if (call.reason === 'dependency') return 'dependency'
  const { taskId } = call
  const stored = readStoredMessage(call.message)
  // The message may be that of a replacement, which has the id of the call but another name.
  const name = (typeof stored === 'string' ? null : stored.headers['task']) ?? call.name
  if (typeof name !== 'string' || name === '') return 'no_name'
  // Built-in tasks call the tasks that their arguments name, which could be an operator with any code.
  if (
    name.startsWith('celeriac.') ||
    (name.startsWith('celery.') && (hasNewArguments(options) || typeof stored === 'string'))
  )
    return 'built_in'
  // Without the message, only the run shows that the call is an operator.
  if (isOperator && !options.detach) return 'part_of_run'
  const content =
    typeof stored === 'string' ? rebuild(call, stored, options) : reuse(stored, taskId, options, signer)
  if (typeof content === 'string') return content
  const queue = options.queue ?? call.queue
  if (queue === null) return 'queue_unknown'
  if (queue !== call.queue && isReservedQueue(queue, prefix)) return 'queue_reserved'
  const callKey = typeof stored === 'string' ? call.callKey : stored.headers[callKeyHeader]

  const toMessage = (id: string, now?: number, replyTo: string | null = null): OutgoingMessage => {
    const resending = now === undefined ? now : { at: now, undoesRevocation: call.state === 'revoked' }
    const rootId = call.rootId === null || call.rootId === taskId ? id : call.rootId
    const fresh = {
      ...newCall(id, name, [], {}),
      rootId,
      replyTo,
      parentId: call.parentId,
      priority: content.priority ?? 0,
      // A worker that does not know the mark on the body must not count the member in its old group again.
      group: content.isChordMember === true ? derivedId('group', id) : null,
    }
    const message = writeTask(fresh, { exchange: '', routingKey: queue }, content.encode(id, resending))
    Object.assign(
      message.headers,
      content.headers,
      defined({ [retryOfHeader]: taskId, [resumesHeader]: callKey }),
    )
    if (resending) Object.assign(message.headers, identifyRetry(toIdentity(call, stored), id, resending))
    if (signer !== null) message.headers[signatureHeader] = signer.sign(message)
    return { ...message, maxBytes: maxTaskBytes }
  }
  const warnings = [content.warning, isPresumed(call) && mayStillRun].filter(Boolean)
  return { queue, warning: warnings.join('; ') || null, toMessage }
}

/** These headers describe the old call and its deliveries, as do those that begin with `celeriac_`. */
const oldCallHeaders = [
  'id',
  'root_id',
  'parent_id',
  'group',
  'group_index',
  'retries',
  'eta',
  'expires',
  'replaced_task_nesting',
  rescuesHeader,
  'x-delivery-count',
]

/** The store is not trusted more than the broker, so only a message with a valid signature gets a new one. */
function isVerified(stored: HistoryMessage, signer: MessageSigner | null): boolean {
  if (signer === null) return !(signatureHeader in stored.headers)
  const { content_type: contentType, content_encoding: contentEncoding, reply_to: replyTo, headers } = stored
  try {
    signer.verify({
      ...defined({ contentType, contentEncoding, replyTo }),
      headers,
      body: Buffer.from(stored.body, 'base64'),
    })
    return true
  } catch {
    return false
  }
}

function reuse(
  stored: HistoryMessage,
  taskId: string,
  options: RetryTaskCallBody,
  signer: MessageSigner | null,
): Content | RetryRefusal {
  // The signature covers the id, and the scheduler has no key to make another.
  if (!isVerified(stored, signer)) return 'signed'
  // Protocol 1 has the id in its body.
  if (!('task' in stored.headers)) return 'unreadable'
  // New arguments have not been checked by a caller.
  const keptCheck = hasNewArguments(options) ? null : checkedHeader
  const ownHeaders = Object.keys(stored.headers).filter(
    (name) => name.startsWith('celeriac_') && name !== keptCheck,
  )
  const headers = without(headersSentAgain(stored.headers), ...oldCallHeaders, ...ownHeaders) as JsonObject
  const unchanged: Content = {
    headers,
    priority: stored.priority ?? 0,
    encode: () => ({
      ...(defined({
        contentType: stored.content_type,
        contentEncoding: stored.content_encoding,
      }) as EncodedBody),
      body: Buffer.from(stored.body, 'base64'),
    }),
  }
  const body = openBody(stored)
  if (body === null) {
    // Only the body says whether a member of a group is part of a chord.
    if (options.detach || hasNewArguments(options) || typeof stored.headers['group'] === 'string')
      return 'unreadable'
    return {
      ...unchanged,
      warning: 'its body cannot be read here, so any steps that follow it keep their ids',
    }
  }
  if (!options.detach && isOperatorOfRun(body.embed)) return 'part_of_run'
  if (!options.detach && answersStep(body.embed)) return 'part_of_call'
  const resumesChord = !options.detach && reportsToChord(body.embed)
  const embed = resumesChord ? markFailedPart(body.embed, stored.headers['group'], taskId) : body.embed
  if (embed === null || (resumesChord && stored.headers[journalHeader] !== true)) return 'chord_member'
  if (!hasFollowers(body.embed) && !hasNewArguments(options)) return unchanged

  const given = hasNewArguments(options) ? readArguments(options, body.serializer) : null
  const embedFor = (retryId: string, resending?: Resending): TaskObject =>
    options.detach ? noFollowers : renewFollowers(embed, retryId, resending)
  return {
    ...unchanged,
    headers: { ...(without(headers, 'compression') as JsonObject), ...given?.reprs },
    ...(resumesChord && { warning: chordGoesOn, isChordMember: Boolean(embed['chord']) }),
    ...(body.serializer !== 'json' && {
      warning: `its ${body.serializer} body is written again, so a key that is a number becomes text`,
    }),
    encode: (retryId, resending) =>
      encodeBody({ ...body, ...given?.values, embed: embedFor(retryId, resending) }),
  }
}

/** Without the message, the arguments come from the request, or from Celery's events. */
function rebuild(call: RetriedCall, omission: string, options: RetryTaskCallBody): Content | RetryRefusal {
  const alone = (values: Pick<CallBody, 'args' | 'kwargs'>, headers: JsonObject): Content => ({
    headers,
    ...(!options.detach && { warning: followersUnknown }),
    encode: () => encodeBody({ serializer: 'json', ...values, embed: noFollowers }),
  })
  if (hasNewArguments(options)) {
    const { values, reprs } = readArguments(options)
    return alone(values, omission === 'redacted' ? hiddenArguments : reprs)
  }
  if (omission === 'redacted') return 'sensitive'
  const isRebuilt = call.source === 'event' || call.reason === 'lost'
  if (!isRebuilt || call.args === null || call.kwargs === null) return 'no_message'
  const values = parseReprArguments(call.args, call.kwargs)
  if (values === null) return 'repr_incomplete'
  return options.from_repr ? alone(values, { argsrepr: call.args, kwargsrepr: call.kwargs }) : 'repr_only'
}

/** Returns the message, or the reason why it was not kept. */
function readStoredMessage(text: string | null): HistoryMessage | string {
  return text?.startsWith('{') === true ? (JSON.parse(text) as HistoryMessage) : (text ?? '')
}
