import { decodeText } from '@celeriac/dag/text'

/**
 * Decodes a file that a user wrote. Windows PowerShell saves text as UTF-16, or as UTF-8 with a byte order mark.
 * Invalid bytes are replaced, because they may be in a part that nobody reads, such as a comment in a PEM file.
 * @internal
 */
export function decodeTextFile(bytes: Uint8Array): string {
  const decoded = decodeText(bytes)
  return 'text' in decoded ? decoded.text : new TextDecoder().decode(bytes)
}
