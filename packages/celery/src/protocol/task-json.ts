/** The bodies of operator tasks and predictions are plain JSON, which needs none of the serializers. */
import { decodeJsonBody } from './json-body.ts'
import type { EncodedBody } from './write-task.ts'

const noArgs = '[[],'
const nothingFollows = ',{"callbacks":null,"errbacks":null,"chain":null,"chord":null}]'

/** Gives the body of a call that has nothing but keyword arguments, which are JSON text already. */
export const bodyTextOf = (kwargsText: string): string => noArgs + kwargsText + nothingFollows

/** Parses a body. Of one in the usual form only the keyword arguments need to be parsed and checked. */
export function decodeTaskJson(body: Uint8Array): unknown {
  try {
    const text = decoder.decode(body)
    const end = -nothingFollows.length
    const isUsual = text.startsWith(noArgs) && text.slice(end) === nothingFollows
    return isUsual ? [[], JSON.parse(text.slice(noArgs.length, end)), null] : JSON.parse(text)
  } catch {
    // The general decoder words the fault, about the text as it was sent.
    return decodeJsonBody(body)
  }
}

export const jsonContent = (text: string): EncodedBody => ({
  contentType: 'application/json',
  contentEncoding: 'utf-8',
  body: utf8Of(text),
})

const encoder = new TextEncoder()
const decoder = new TextDecoder('utf-8', { fatal: true })
const blockBytes = 8_192
let unused = new Uint8Array()

/** Small bodies share a block, as the buffers of Node.js do, because allocating costs more than encoding them. */
function utf8Of(text: string): Uint8Array {
  const mostBytes = text.length * 3
  if (mostBytes > blockBytes / 2) return encoder.encode(text)
  if (mostBytes > unused.length) unused = new Uint8Array(blockBytes)
  const bytes = unused.subarray(0, encoder.encodeInto(text, unused).written)
  unused = unused.subarray(bytes.length)
  return bytes
}
