/** Random CSV files whose columns are regular for long enough to reach the fast path, and then surprise it. */
import type { DialectOptions } from '../../src/csv/find-dialect.ts'

export function seededRandom(seed: number) {
  let state = seed
  const below = (limit: number): number => {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0
    return Math.floor((state / 2 ** 32) * limit)
  }
  return {
    below,
    oneIn: (count: number): boolean => below(count) === 0,
    pick: <T>(choices: readonly T[]): T => choices[below(choices.length)] as T,
  }
}
type Random = ReturnType<typeof seededRandom>

const digits = (random: Random, most: number): string =>
  Array.from({ length: 1 + random.below(most) }, () => random.below(10)).join('')
const pair = (random: Random, limit: number, least = 0): string =>
  String(least + random.below(limit)).padStart(2, '0')
const whole = (random: Random): string => String(random.below(20_000) - 5_000)
const date = (random: Random, days = 28): string =>
  `${1999 + random.below(3)}-${pair(random, 12, 1)}-${pair(random, days, 1)}`
const time = (random: Random): string =>
  `${date(random)}${random.pick(['T', ' '])}${pair(random, 24)}:${pair(random, 60)}${random.pick(['', ':59', ':00.25', ':07.123456'])}`
const words = ['east', 'Köln', '名称', 'a, b; c', 'two\r\nlines', 'cr\rlf\n', '12" pipe', "it's", '😀', '1/2']
const tokens = ['', '', 'NA', 'None', 'NULL', ' NA', '-999', '?', 'not given', 'say "no"', ' ', 'Total']

export const cellKinds: readonly ((random: Random) => string)[] = [
  whole,
  (random) => `${whole(random)}.${digits(random, 6)}`,
  (random) => `${whole(random)},${digits(random, 4)}`,
  (random) =>
    `${random.below(10)}${random.pick(['.', ','])}${digits(random, 3)}${random.pick(['e', 'E-', 'e+'])}${digits(random, 3)}`,
  (random) =>
    `${1 + random.below(99)}${random.pick(['.', ',', ' ', '\u00a0', '’'])}${100 + random.below(900)}`,
  (random) => digits(random, 21),
  (random) => `${whole(random)}${random.pick(['', '.0'])}`,
  (random) => `${random.below(14)}${random.pick(['.', ''])}${1990 + random.below(40)}`,
  (random) => String(random.below(3)),
  date,
  (random) => date(random, 31),
  (random) => `${pair(random, 28, 1)}.${pair(random, 12, 1)}.2020`,
  time,
  (random) => time(random) + random.pick(['Z', '+01:00', '-2359']),
  (random) => random.pick(['true', 'FALSE', 'True']),
  (random) => random.pick(['inf', '-Inf', 'Infinity', 'yes', 'no', 'info', 'tree']),
  (random) => random.pick(words),
  (random) => `${random.pick(['row ', 'é', '7th ', 'x'.repeat(40)])}${digits(random, 4)}`,
  (random) => `${random.pick(words)}${digits(random, 3)}${random.pick(words)}`,
]

const typos = Array.from('0123456789-+.,:eETZtx/ \t"\'\u00a0\u3000\u2009\ufeff\u001a。')

/** Inserts, replaces or drops a character of most cells. */
export function mistype(cell: string, random: Random): string {
  const characters = Array.from(cell)
  characters.splice(
    random.below(characters.length + 1),
    random.below(2),
    random.oneIn(3) ? '' : random.pick(typos),
  )
  return characters.join('')
}

function drawOptions(random: Random, delimiter: string): DialectOptions {
  const choices: DialectOptions[] = [
    { quote: random.pick(["'", 'none'] as const) },
    { decimal: ',' },
    { thousands: random.pick([' ', "'"] as const) },
    { date_format: random.pick(['%d.%m.%Y', '%m.%Y', '%m%Y']) },
    { null_tokens: ['-999', 'not given', 'say "no"', '2000-01-01'] },
    { types: [`c0:${random.pick(['int', 'float', 'bool', 'datetime', 'string', 'string'])}`] },
    { types: ['c0:string'] },
    random.pick([{ header: false }, { header_rows: 2 }, { skip_rows: 2 }, { firstRow: 1 }]),
    random.pick([
      { empty_rows: 'keep' },
      { short_rows: 'fill' },
      { trim: true },
      { skip_footer: 1 },
    ] as const),
  ]
  return Object.assign(
    { delimiter: delimiter === '\t' ? 'tab' : delimiter },
    ...choices.filter(() => random.oneIn(7)),
  )
}

export function drawFile(random: Random, mostLines = 200) {
  const delimiter = random.pick([',', ',', ',', ';', ';', '\t', ' ', ':'])
  const options = drawOptions(random, delimiter)
  const quote = options.quote === "'" ? "'" : '"'
  const kinds = Array.from({ length: 1 + random.below(4) }, () => random.pick(cellKinds))
  const [quoteRate, typoRate, faultRate] = [
    random.pick([1, 9, 1e9]),
    random.pick([30, 200, 1e9]),
    random.pick([40, 200, 1e9, 1e9]),
  ]
  const lineEnd = random.pick(['\n', '\r\n'])
  const drawCell = (kind: (random: Random) => string): string => {
    const usual = random.oneIn(15)
      ? random.pick(tokens.slice(0, typoRate < 1e9 ? undefined : 4))
      : kind(random)
    const cell = random.oneIn(typoRate)
      ? mistype(random.pick([kind, random.pick(cellKinds)])(random), random)
      : usual
    const needsQuotes = [delimiter, quote, '\r', '\n'].some((special) => cell.includes(special))
    const isQuoted = options.quote !== 'none' && (needsQuotes || random.oneIn(quoteRate))
    return isQuoted ? quote + cell.replaceAll(quote, quote + quote) + quote : cell
  }
  const drawLine = (): string => {
    const line = kinds.map(drawCell).join(delimiter)
    if (!random.oneIn(faultRate)) return line + lineEnd
    const blank = kinds.map(() => random.pick(['', ' ', '\u00a0', '\u001a', '""'])).join(delimiter)
    const faults = [
      blank,
      '',
      line + delimiter,
      line + quote,
      `x${quote}${line}`,
      'Total',
      `${line}\r${line}`,
      mistype(line, random),
    ]
    return random.pick(faults) + random.pick(['\n', '\r\n', '\r'])
  }
  const header = kinds.map((_, index) => `c${index}`).join(delimiter)
  const lines = Array.from({ length: random.oneIn(40) ? 3_000 : random.below(mostLines) }, drawLine)
  const total = ['Total', ...kinds.slice(1).map(drawCell)].join(delimiter)
  const ending = random.pick(['', '', '', total, total + lineEnd, total + lineEnd + lineEnd])
  const bytes = Buffer.from(`${random.oneIn(9) ? '\ufeff' : ''}${header}${lineEnd}${lines.join('')}${ending}`)
  if (random.oneIn(25)) bytes[random.below(bytes.length)] = random.pick([0, 0xff])
  const cuts = Array.from({ length: random.below(12) }, () => random.below(bytes.length))
  return { bytes, options, cuts: [...cuts.toSorted((a, b) => a - b), bytes.length] }
}
