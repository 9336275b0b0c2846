import sax from 'sax'
import { textPieces } from '../csv/records.ts'
import { fileMalformed } from '../problems/line-problem.ts'

export type Attributes = Readonly<Partial<Record<string, string>>>

/** Elements are named without their prefix, which each program chooses for itself. */
export interface XmlVisitor {
  open?(name: string, attributes: Attributes, parent: string | undefined): void
  /** `text` is what the element holds behind its last child. */
  close?(name: string, text: string, parent: string | undefined): void
}

const maxDepth = 64
/** Excel holds 32,767 characters in a cell. */
const longestElement = 1_048_576

export const damagedWorkbook = (why: string) =>
  fileMalformed(`the workbook is damaged: ${why}`, 'save it again, or as CSV')

/** Visits a part of a workbook, and pauses after each piece. Entities other than XML's own are refused. */
export async function* visitInPieces(
  chunks: AsyncIterable<Buffer>,
  visitor: XmlVisitor,
): AsyncGenerator<void> {
  const path: string[] = []
  let text = ''
  let sinceTag = 0
  const onText = (more: string): void => {
    text += more
  }
  const parser = Object.assign(sax.parser(true), {
    ontext: onText,
    oncdata: onText,
    onopentag(tag: sax.Tag): void {
      const name = tag.name.slice(tag.name.indexOf(':') + 1)
      visitor.open?.(name, tag.attributes, path.at(-1))
      if (path.push(name) > maxDepth) throw damagedWorkbook('its XML is nested too deeply')
      text = ''
      sinceTag = 0
    },
    onclosetag(): void {
      const name = path.pop() ?? ''
      visitor.close?.(name, text, path.at(-1))
      text = ''
    },
    onerror(error: Error): never {
      throw damagedWorkbook(error.message.split('\n')[0]?.slice(0, 200) ?? '')
    },
  })
  for await (const piece of textPieces(chunks)) {
    sinceTag += piece.length
    if (sinceTag > longestElement) throw damagedWorkbook('an element of its XML is too long')
    parser.write(piece)
    yield
  }
  parser.close()
}

export async function visit(chunks: AsyncIterable<Buffer>, visitor: XmlVisitor): Promise<void> {
  const pieces = visitInPieces(chunks, visitor)
  for (;;) if ((await pieces.next()).done === true) return
}
