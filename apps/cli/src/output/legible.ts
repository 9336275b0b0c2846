/**
 * Names and messages come from anybody. Some characters act on the terminal instead of being shown, and some turn the text
 * around them, so that a row reads backwards: here they are written as `\u202e`, which JSON readers take back.
 */
import type { Io } from '../io.ts'

/** Besides control characters: marks of direction, invisible blanks and signs, and the byte order mark. */
const unseen = String.raw`\p{Cc}\u061c\u200b\u200e\u200f\u2028-\u202e\u2060-\u206f\ufeff\ufff9-\ufffb`
const inName = new RegExp(`[${unseen}]`, 'gu')
/** Colours are the command's own; they change no more than the look. */
const inLines = new RegExp(`\\u001b\\[[\\d;]*m|[${unseen}]`, 'gu')

const short: Readonly<Partial<Record<string, string>>> = { '\n': '\\n', '\r': '\\r', '\t': '\\t' }

const escaped = (character: string): string =>
  short[character] ?? `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`

/** A name or another text that stands in one line. */
export const legible = (text: string): string => text.replaceAll(inName, escaped)

/** Turns control characters into blanks, because messages quote what operators said. */
export const oneLine = (text: string): string => text.replaceAll(/\p{Cc}+/gu, ' ')

/** Lines of output: their ends, tabs and colours stay. */
const legibleLines = (text: string): string =>
  text.replaceAll(inLines, (found) =>
    found.length > 1 || found === '\n' || found === '\t' ? found : escaped(found),
  )

/** The same output, on which no text can do more than be read. JSON stays what it is: the escapes are JSON's too. */
export const legibleIo = (io: Io): Io => ({
  out: (line) => io.out(legibleLines(line)),
  err: (line) => io.err(legibleLines(line)),
  drained: () => io.drained(),
  ...(io.readSecrets === undefined ? {} : { readSecrets: io.readSecrets.bind(io) }),
  paint: io.paint,
  isTty: io.isTty,
  // A terminal changes its size while a command runs.
  get columns() {
    return io.columns
  },
  get rows() {
    return io.rows
  },
})
