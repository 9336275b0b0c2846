/** What the cells of an xlsx sheet refer to: the list of sheets, shared texts and number formats (ECMA-376). */
import { posix } from 'node:path'
import { fileMalformed } from '../problems/line-problem.ts'
import { shownName, shownNames } from '../problems/shown-name.ts'
import type { Zip } from './archives.ts'
import { visit } from './xml.ts'

interface Sheet {
  readonly name: string
  readonly part: string
  readonly isVisible: boolean
}

/** What a number means by its format. A count is that of the digits of a code, such as 5 for `00000`. */
export type NumberStyle = 'number' | 'date' | 'time' | number

export interface Workbook {
  readonly sheets: readonly Sheet[]
  readonly texts: readonly string[]
  readonly styles: readonly NumberStyle[]
  /** Workbooks from old versions of Excel for the Mac count their days from 1904. */
  readonly isFrom1904: boolean
}

const maxTextsBytes = 128 * 1_048_576
const maxListBytes = 16 * 1_048_576

export const isWorkbook = (zip: Zip): boolean => zip.names.includes('xl/workbook.xml')

export async function readWorkbook(zip: Zip): Promise<Workbook> {
  const parts = new Map<string | undefined, { kind: string; part: string }>()
  await visit(zip.read('xl/_rels/workbook.xml.rels', maxListBytes), {
    open(_name, { Id, Type = '', Target = '' }) {
      parts.set(Id, { kind: posix.basename(Type), part: posix.resolve('/xl', Target).slice(1) })
    },
  })
  const sheets: Sheet[] = []
  let isFrom1904 = false
  await visit(zip.read('xl/workbook.xml', maxListBytes), {
    open(element, { name = '', state = 'visible', date1904, ...rest }) {
      if (element === 'workbookPr' && (date1904 === '1' || date1904 === 'true')) isFrom1904 = true
      const target = parts.get(Object.entries(rest).find(([key]) => key.endsWith(':id'))?.[1])
      if (element === 'sheet' && target?.kind === 'worksheet')
        sheets.push({ name: name.slice(0, 200), part: target.part, isVisible: state === 'visible' })
    },
  })
  const [texts, styles] = ['sharedStrings', 'styles'].map((wanted) =>
    [...parts.values()].find(({ kind }) => kind === wanted),
  )
  return {
    sheets,
    isFrom1904,
    texts: texts === undefined ? [] : await readTexts(zip.read(texts.part, maxTextsBytes)),
    styles: styles === undefined ? [] : await readStyles(zip.read(styles.part, maxListBytes)),
  }
}

export function sheetOf({ sheets }: Workbook, wanted: string | undefined): Sheet {
  const sheet =
    wanted === undefined
      ? sheets.find(({ isVisible }) => isVisible)
      : (sheets.find(({ name }) => name === wanted) ?? sheets[Number(wanted) - 1])
  if (sheet !== undefined) return sheet
  throw fileMalformed(
    `the workbook has no ${wanted === undefined ? 'visible sheet' : `sheet ${shownName(wanted)}`}`,
    `the option sheet takes one of ${shownNames(sheets.map(({ name }) => name))}`,
  )
}

/** Characters that XML cannot hold are written as `_x000D_`. */
export const unescaped = (text: string): string =>
  text.replaceAll(/_x([\dA-Fa-f]{4})_/g, (_escape, code: string) => String.fromCharCode(parseInt(code, 16)))

/** `rPh` holds the pronunciation of a Japanese text, which is no part of it. */
export const isCellText = (name: string, parent: string | undefined): boolean =>
  name === 't' && parent !== 'rPh'

async function readTexts(chunks: AsyncIterable<Buffer>): Promise<string[]> {
  const texts: string[] = []
  let runs = ''
  await visit(chunks, {
    close(name, text, parent) {
      if (isCellText(name, parent)) runs += text
      if (name !== 'si') return
      texts.push(unescaped(runs))
      runs = ''
    },
  })
  return texts
}

async function readStyles(chunks: AsyncIterable<Buffer>): Promise<NumberStyle[]> {
  const own = new Map<number, NumberStyle>()
  const styles: NumberStyle[] = []
  await visit(chunks, {
    open(name, { numFmtId, formatCode = '' }, parent) {
      const id = Number(numFmtId)
      if (name === 'numFmt' && parent === 'numFmts') own.set(id, styleOfCode(formatCode.slice(0, 255)))
      if (name === 'xf' && parent === 'cellXfs') styles.push(own.get(id) ?? builtInStyle(id))
    },
  })
  return styles
}

/** The formats from 27 to 36 and from 50 to 58 are the East Asian dates. */
function builtInStyle(id: number): NumberStyle {
  if ([18, 19, 20, 21, 32, 33, 45, 47].includes(id)) return 'time'
  return (id >= 14 && id <= 22) || (id >= 27 && id <= 36) || (id >= 50 && id <= 58) ? 'date' : 'number'
}

function styleOfCode(code: string): NumberStyle {
  if (/^0{2,}$/.test(code)) return code.length
  // A duration such as [h]:mm stays a number of days.
  if (/\[[hms]+\]/i.test(code)) return 'number'
  const letters = code.replaceAll(/"[^"]*"|\[[^\]]*\]|[\\_*]./g, '')
  if (/[dy]|mmm/i.test(letters)) return 'date'
  return /[hs]/i.test(letters) ? 'time' : 'number'
}
