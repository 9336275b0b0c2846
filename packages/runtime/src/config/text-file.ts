/**
 * Decodes a file that a user wrote. Windows PowerShell saves text as UTF-16 or UTF-8, with a byte order mark.
 * Unlike in a DAG document, invalid bytes are replaced: they may be in an unread part, such as a comment in a PEM file.
 * @internal
 */
export function decodeTextFile(bytes: Uint8Array): string {
  const [first, second] = bytes
  // Without a mark, the zero of an ASCII character shows the byte order.
  if ((first === 0xff && second === 0xfe) || second === 0) return new TextDecoder('utf-16le').decode(bytes)
  const isBigEndian = (first === 0xfe && second === 0xff) || first === 0
  return new TextDecoder(isBigEndian ? 'utf-16be' : 'utf-8').decode(bytes)
}
