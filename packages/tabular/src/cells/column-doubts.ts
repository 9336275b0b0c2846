/** Where a column may mean something else than what was read, judged by its first different cells. */
import type { ReadingDoubt } from '@celeriac/core'
import { shownName } from '../problems/shown-name.ts'
import { declareAmounts, findAmounts, type AmountColumn } from './amount-column.ts'
import type { ColumnSurvey } from './column-survey.ts'
import { dateFormatsOf } from './date-format.ts'
import { notationsOf, readBoolean, type Notation } from './notation.ts'
import { isFinerThanMicroseconds } from './time-spellings.ts'

interface Table {
  readonly notation: Notation
  /** The null tokens in use anywhere, which a new list of tokens has to keep. */
  readonly tokens: readonly string[]
  /** True when nobody named the decimal sign and the file may well have a decimal comma. */
  readonly isPointDoubtful: boolean
  /** The columns with decimals, which another decimal separator for the whole file would turn into text. */
  readonly fractional: readonly ColumnSurvey[]
}

type Finding = Pick<ReadingDoubt, 'code' | 'value' | 'message' | 'choices'>

const option = (name: string, value: string) => ({ name, value })

const tokenOptions = (tokens: readonly string[]) => tokens.map((token) => option('null_tokens', token))

const examplesOf = ({ tallies }: ColumnSurvey): string[] =>
  tallies.flatMap(({ examples }) => [...examples.keys()])

export function columnDoubts(
  surveys: readonly ColumnSurvey[],
  notation: Notation,
  { isDecimalGiven, delimiter }: { readonly isDecimalGiven: boolean; readonly delimiter: string },
): ReadingDoubt[] {
  const hasCommas = surveys.some((survey) =>
    examplesOf(survey).some((text) => /^-?[\d.]+,\d{1,2}$/.test(text)),
  )
  const table: Table = {
    notation,
    tokens: [...new Set(surveys.flatMap(({ tokens }) => [...tokens.keys()]))].filter((token) => token !== ''),
    isPointDoubtful: !isDecimalGiven && (delimiter === ';' || notation.decimal === ',' || hasCommas),
    fractional: surveys.filter((each) => each.type === 'number' && notationsOf(examplesOf(each)).length < 2),
  }
  return surveys.flatMap((survey) => {
    if (survey.amounts) return describeWords(survey.name, survey.amounts)
    // A declared type settles every doubt, except about points that were taken for thousands separators.
    const hasGroups = notation.decimal === ',' && ['integer', 'number'].includes(survey.type)
    if ((survey.declared !== undefined && !hasGroups) || survey.tallies.length === 0) return []
    const found =
      survey.type === 'string'
        ? (otherSpelling(survey, table) ??
          strayText(survey, table) ??
          tokenAsWord(survey) ??
          wordAsToken(survey, table))
        : otherNumber(survey, table)
    const lines = [survey.tokens, survey.rounded, ...survey.tallies.map(({ examples }) => examples)]
    return [found, findOtherCase(survey)]
      .filter((each) => each !== null)
      .map((each) => ({
        ...each,
        column: survey.name,
        line: lines.find((seen) => seen.has(each.value))?.get(each.value) ?? null,
        message: `${shownName(each.value)} ${each.message}`,
      }))
  })
}

function describeWords(column: string, { words, missing }: AmountColumn): ReadingDoubt[] {
  const [value, line] = [...words][0] ?? []
  if (value === undefined || line === undefined) return []
  const message = `words such as ${shownName(value)} were read as missing, in ${missing.count} cell${missing.count > 1 ? 's' : ''}`
  return [{ code: 'null_or_code', column, line, value, message, choices: [] }]
}

function otherNumber(survey: ColumnSurvey, { notation, isPointDoubtful, fractional }: Table): Finding | null {
  const examples = examplesOf(survey)
  const code = examples.find((text) => /^\d{2,}E\d+$/i.test(text))
  if (code !== undefined && survey.declared === undefined)
    return {
      code: 'codes',
      value: code,
      message: 'was read as a number with an exponent, but may be a code',
      choices: [[option('types', `${survey.name}:string`)]],
    }
  const [long] = survey.rounded.keys()
  if (long !== undefined)
    return {
      code: 'codes',
      value: long,
      message: 'has more digits than a float keeps, and was rounded',
      choices: [[option('types', `${survey.name}:string`)]],
    }
  const value = examples.find((text) => text.includes('.'))
  if (value === undefined || !isPointDoubtful || notationsOf(examples).length < 2) return null
  const other = notation.decimal === '.' ? ',' : '.'
  return {
    code: 'decimal_or_thousands',
    value,
    message: `was read as ${Number(survey.plain(value))}; its point may be a decimal or a thousands separator`,
    choices: [
      [
        fractional.length > 0
          ? declareAmounts(survey.name, other, notation.decimal)
          : option('decimal', other),
      ],
      [option('decimal', notation.decimal)],
    ],
  }
}

/** Phone numbers and ids have groups too. */
const groupedCode = /^(?:\+[\d ]+|\d{1,3}(?:[ .]\d{3}){2,}|\(\d+\))$/

function otherSpelling(survey: ColumnSurvey, { notation, fractional }: Table): Finding | null {
  const texts = [...(survey.tallies.find(({ form }) => form === 'text')?.examples.keys() ?? [])]
  const [value] = texts
  if (value === undefined) return null
  const examples = examplesOf(survey)
  const notations = notationsOf(examples)
  const asCode = examples.every((text) => groupedCode.test(text))
    ? [[option('types', `${survey.name}:string`)]]
    : []
  if (notations.length > 0)
    return {
      code: 'written_numbers',
      value,
      message: 'stays text, but looks like a number',
      choices: notations
        .map(({ decimal, thousands }) =>
          notation.thousands !== null || (decimal !== notation.decimal && fractional.length > 0)
            ? [declareAmounts(survey.name, decimal, notation.decimal)]
            : [option('decimal', decimal), option('thousands', thousands)],
        )
        .concat(asCode),
    }
  const amounts = findAmounts(survey.name, examples, notation.decimal)
  if (amounts !== null) return { ...amounts, choices: [...amounts.choices, ...asCode] }
  if (texts.every(isFinerThanMicroseconds))
    return {
      code: 'written_dates',
      value,
      message: 'stays text, because a time would lose the digits beyond microseconds',
      choices: [[option('types', `${survey.name}:datetime`)]],
    }
  const formats = dateFormatsOf(texts)
  // A file has one date format, so another would turn the columns that have the first into text.
  const choices = notation.dateFormat === null ? formats.map((format) => [option('date_format', format)]) : []
  if (formats.length > 1)
    return {
      code: 'day_or_month',
      value,
      message: 'stays text; the day or the month may come first',
      choices,
    }
  if (formats.length === 1)
    return {
      code: 'written_dates',
      value,
      message: 'stays text until the date format is set, here or in the operator cast',
      choices,
    }
  const truths = new Set(examples.map(readBoolean))
  if (truths.size !== 2 || truths.has(null)) return null
  return {
    code: 'written_booleans',
    value,
    message: 'stays text, but the column may mean true and false',
    choices: [[option('types', `${survey.name}:bool`)]],
  }
}

/** A few cells make text of a column whose other cells have a type. */
function strayText({ tallies }: ColumnSurvey, { tokens }: Table): Finding | null {
  const stray = tallies.find(({ form }) => form === 'text') ?? tallies.at(-1)
  if (stray === undefined || tallies.length < 2) return null
  const texts = [...stray.examples.keys()]
  // Digits with leading zeros are codes, and rightly text.
  const value = texts.find((text) => stray.form !== 'text' || !/^\d+$/.test(text))
  const areTokens =
    stray.form === 'text' && texts.length <= 3 && texts.every((text) => /^#|^\P{Nd}*$/u.test(text))
  const others = tallies.reduce((sum, { count }) => sum + count, 0) - stray.count
  if (value === undefined || (!areTokens && stray.form === 'text' && stray.count > others)) return null
  const advice = areTokens
    ? 'it may mean "missing"'
    : 'if that is wrong, fix such cells, or use the operator cast with invalid: missing'
  return {
    code: 'stray_text',
    value,
    message: `differs from the other cells, so the column is read as text; ${advice}`,
    choices: areTokens ? [tokenOptions([...texts, ...tokens])] : [],
  }
}

function tokenAsWord(survey: ColumnSurvey): Finding | null {
  const areCodes = examplesOf(survey).every((text) => /^[A-Z]{2,5}$/.test(text))
  const value = (areCodes ? ['NA', 'None'] : ['None']).find((token) => survey.tokens.has(token))
  if (value === undefined || survey.column.nulls === 0) return null
  return {
    code: 'null_or_code',
    value,
    message: 'was read as missing, but may be a real value',
    choices: [[option('types', `${survey.name}:string`)]],
  }
}

export const nullWords: readonly string[] = ['?', 'n/a', '#N/A', '<NA>', '(null)']

function wordAsToken(survey: ColumnSurvey, { tokens }: Table): Finding | null {
  const value = examplesOf(survey).find((text) => nullWords.includes(text))
  if (value === undefined) return null
  return {
    code: 'unlisted_null',
    value,
    message: 'was read as text, but may mean "missing"',
    choices: [tokenOptions([value, ...tokens])],
  }
}

/** Single letters may differ by case on purpose. Padding has its own doubt, `padded_text`. */
function findOtherCase(survey: ColumnSurvey): Finding | null {
  const spellings = new Map<string, string>()
  for (const value of survey.tallies.find(({ form }) => form === 'text')?.examples.keys() ?? []) {
    const first = spellings.get(value.toLowerCase()) ?? value
    if (first !== value && value.length > 1) {
      const message = `differs from ${shownName(first)} only by case, but counts as another value`
      return { code: 'similar_values', value, message, choices: [] }
    }
    spellings.set(value.toLowerCase(), first)
  }
  return null
}
