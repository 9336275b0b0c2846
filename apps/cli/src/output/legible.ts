/**
 * Names and messages come from anybody. Some characters act on the terminal instead of being shown, and some turn the text
 * around them, so that a row reads backwards: here they are written as `\u202e`, which JSON readers take back.
 */
import type { Io } from '../io.ts'

/** Besides control characters: marks of direction, invisible blanks and signs, and the byte order mark. */
const unseen = String.raw`\p{Cc}\u061c\u200b\u200e\u200f\u2028-\u202e\u2060-\u206f\ufeff\ufff9-\ufffb`
const inName = new RegExp(`[${unseen}]`, 'gu')
/** Loading `node:crypto` would slow every command. The system seeds `Math.random`, and the tag is never printed. */
const drawCode = (): number => 1_000 + Math.floor(Math.random() * 9_000)
/** Tags the colour codes of `paint`, so that codes in users' text (such as "hidden") cannot pass for them. */
const paintTag = `${drawCode()};${drawCode()};`
const inLines = new RegExp(`\\u001b\\[${paintTag}|[${unseen}]`, 'gu')

const short: Readonly<Partial<Record<string, string>>> = { '\n': '\\n', '\r': '\\r', '\t': '\\t' }

const escaped = (character: string): string =>
  short[character] ?? `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`

/** A name or another text that stands in one line. */
export const legible = (text: string): string => text.replaceAll(inName, escaped)

/** Turns control characters into blanks, because messages quote what operators said. */
export const oneLine = (text: string): string => text.replaceAll(/\p{Cc}+/gu, ' ')

/** Escapes lines of output. Line ends, tabs and the colours of `legibleIo`'s `paint` are kept. */
export const legibleLines = (text: string): string =>
  text.replaceAll(inLines, (found) => {
    if (found.length > 1) return '\u001b['
    return found === '\n' || found === '\t' ? found : escaped(found)
  })

/** The same output, on which no text can do more than be read. JSON stays what it is: the escapes are JSON's too. */
export const legibleIo = (io: Io): Io => ({
  out: (line) => io.out(legibleLines(line)),
  err: (line) => io.err(legibleLines(line)),
  drained: () => io.drained(),
  ...(io.readSecrets === undefined ? {} : { readSecrets: io.readSecrets.bind(io) }),
  paint: (style, text) =>
    io
      .paint(style, '\0')
      .replaceAll('\u001b[', `\u001b[${paintTag}`)
      .replace('\0', () => text),
  isTty: io.isTty,
  // A terminal changes its size while a command runs.
  get columns() {
    return io.columns
  },
  get rows() {
    return io.rows
  },
})

/** Breaks a text into lines of at most 80 columns, and indents all but the first. */
export function wrapped(text: string, { columns }: { readonly columns: number }): string[] {
  const width = Math.max(20, Math.min(columns, 80) - 2)
  const lines = legible(text).match(new RegExp(`\\S.{0,${width - 1}}(?= |$)|\\S+`, 'gu')) ?? []
  return lines.map((line, index) => (index === 0 ? line : `  ${line}`))
}
