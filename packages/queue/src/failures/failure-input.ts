import { decodeJson, defined, readTask, type MessageCodec, type TaskCall } from '@celeriac/celery'
import { encodeInput } from '../history/call-input.ts'
import type { HistoryPolicies } from '../history/history-options.ts'
import type { FailureRecord } from './stored-failure.ts'

/** Longer arguments are read from the stored message, because a second copy would push other failures off the list. */
const mostCopiedCharacters = 16_384

export function describeInput(
  record: FailureRecord,
  call: TaskCall,
  policies: HistoryPolicies,
): string | undefined {
  const text = encodeInput(call, policies)
  return record.message && (text?.length ?? 0) > mostCopiedCharacters ? undefined : text
}

/** Only an application that declares the task can mask the arguments of a message. */
export function readInput(
  { input, message, name }: FailureRecord,
  policies: HistoryPolicies,
  codec: MessageCodec,
): unknown {
  if (input !== undefined || !message?.body || !policies.of(name).isDeclared)
    return decodeJson(input ?? 'null')
  const { headers, content_type: contentType, content_encoding: contentEncoding } = message
  const sent = {
    headers,
    body: Buffer.from(message.body, 'base64'),
    ...defined({ contentType, contentEncoding }),
  }
  try {
    return decodeJson(encodeInput(readTask(sent, codec.decodeBody(sent)), policies) ?? 'null')
  } catch {
    return null
  }
}
