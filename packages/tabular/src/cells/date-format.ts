import { formOf } from './cell-form.ts'

const months = 'january february march april may june july august september october november december'.split(
  ' ',
)

const directives: Readonly<Record<string, string>> = {
  Y: '\\d{4}',
  y: '\\d{2}',
  m: '1[0-2]|0?[1-9]',
  b: months.map((name) => name.slice(0, 3)).join('|'),
  B: months.join('|'),
  d: '3[01]|[12]\\d|0?[1-9]',
  H: '2[0-3]|[01]?\\d',
  I: '1[0-2]|0?[1-9]',
  p: '[ap]m',
  M: '[0-5]?\\d',
  S: '[0-5]?\\d',
  f: '\\d{1,6}',
}

export const dateDirectives = Object.keys(directives).map((letter) => `%${letter}`)

export function isDateFormat(format: string): boolean {
  const used = format.match(/%.?/g) ?? []
  const isKnown = used.every((directive) => dateDirectives.includes(directive))
  return isKnown && new Set(used).size === used.length && /%[Yy]/.test(format) && /%[mbB]/.test(format)
}

/** Reads dates as Python's `strptime` does, whose formats the cast operator takes. Gives ISO 8601, or null. */
export function dateReader(format: string): (text: string) => string | null {
  const source = format
    .replaceAll(/[\\^$.*+?()[\]{}|]/g, '\\$&')
    .replaceAll(/\s+/g, '\\s+')
    .replaceAll(/%(.)/g, (_directive, letter: string) => `(?<${letter}>${directives[letter] ?? ''})`)
  const pattern = new RegExp(`^${source}$`, 'i')
  return (text) => {
    const parts = pattern.exec(text)?.groups
    if (parts === undefined) return null
    const iso = isoOf(parts)
    return formOf(iso) === 'text' ? null : iso
  }
}

const two = (part: string | number): string => String(part).padStart(2, '0')

function isoOf(parts: Partial<Record<string, string>>): string {
  const { Y, y, m, b, B, d = 1, H, I, p, M = 0, S = 0, f } = parts
  const year = Y ?? Number(y) + (Number(y) < 69 ? 2000 : 1900)
  const month = m ?? 1 + months.findIndex((name) => name.startsWith((b ?? B ?? '').toLowerCase()))
  const date = `${year}-${two(month)}-${two(d)}`
  if (H === undefined && I === undefined) return date
  const hour = H ?? (Number(I) % 12) + (p?.toLowerCase() === 'pm' ? 12 : 0)
  return `${date} ${two(hour)}:${two(M)}:${two(S)}${f === undefined ? '' : `.${f}`}`
}

export const usualFormats = [
  ['%d/%m/%Y', '%m/%d/%Y', '%d/%m/%y', '%m/%d/%y', '%d-%m-%Y', '%m-%d-%Y', '%d.%m.%Y', '%d.%m.%y'],
  ['%Y/%m/%d', '%Y.%m.%d', '%Y-%m-%d', '%Y年%m月%d日'],
  ['%d-%b-%Y', '%d-%b-%y', '%d %b %Y', '%d %B %Y', '%b %d, %Y', '%B %d, %Y'],
].flat()
export const usualTimes = ['', ' %H:%M', ' %H:%M:%S', ' %I:%M %p', ' %I:%M:%S %p']
const usualReaders = usualFormats.flatMap((date) =>
  usualTimes.map((time) => ({ format: date + time, read: dateReader(date + time) })),
)

/** The usual formats that fit all these texts, one for each meaning that they can have. */
export function dateFormatsOf(texts: readonly string[]): string[] {
  const fitting = usualReaders.filter(({ read }) => texts.every((text) => read(text) !== null))
  const meaningOf = (format: string): string => format.replace('%B', '%b')
  return [...new Map(fitting.map(({ format }) => [meaningOf(format), format])).values()]
}
