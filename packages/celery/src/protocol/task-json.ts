/** The bodies of operator tasks and predictions are plain JSON, which needs none of the serializers. */
import { decodeJsonBody, encodeUtf8 } from './json-body.ts'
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
  body: encodeUtf8(text),
})

const decoder = new TextDecoder('utf-8', { fatal: true })
