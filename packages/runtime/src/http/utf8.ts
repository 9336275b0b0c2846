import { AppError } from '@celeriac/core'
import { isAscii } from 'node:buffer'

const decoder = new TextDecoder('utf-8', { fatal: true })

/** The text of a body. Throws VALIDATION_BODY_INVALID. */
export function decodeUtf8(bytes: Uint8Array): string {
  // Of ASCII all decoders make the same, and this one is the fastest.
  if (isAscii(bytes)) return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('latin1')
  try {
    return decoder.decode(bytes)
  } catch (cause) {
    throw new AppError('VALIDATION_BODY_INVALID', 'the request body is not UTF-8 text', { cause })
  }
}
