/** Finds cells that a model takes but was not trained on. `serving/input_warnings.py` has the same rules for tables. */
import type { Cell, CheckedRow, PredictionWarning, SignatureColumn } from '@celeriac/contracts'
import { show } from '@celeriac/dag'
import {
  findLimits,
  listCategories,
  type InputHistogram,
  type WatchedSignature,
} from '../drift/input-histograms.ts'

type Signature = Pick<WatchedSignature, 'inputs' | 'histograms'>
type InputCode = Exclude<PredictionWarning['code'], 'version_changed'>

interface Expectation {
  readonly name: string
  readonly isComplete: boolean
  readonly categories: ReadonlySet<Cell> | undefined
  /** The categories by their text in lower case. It is built at the first finding. */
  spellings: ReadonlyMap<string, Cell> | undefined
  /** The texts that training read as missing values. */
  readonly nullTokens: ReadonlySet<Cell> | undefined
  readonly trim: boolean
  readonly isNumber: boolean
  /** Numbers beyond these get a warning. */
  readonly low: number
  readonly high: number
  readonly range: string
  /** As `observed.zone`. Undefined if any time is fine. */
  readonly zone: string | null | undefined
}

interface Finding {
  readonly code: InputCode
  readonly expected: Expectation
  readonly rows: number[]
  readonly values: Set<Cell>
}

const mostWarnings = 20
const mostValues = 3
const mostCharacters = 100
const expectations = new WeakMap<Signature, readonly Expectation[]>()

/** Returns one warning per input and code, or undefined. It runs for every prediction, and allocates only on a finding. */
export function findWarnings(
  signature: Signature,
  rows: readonly CheckedRow[],
): PredictionWarning[] | undefined {
  const inputs = expectations.get(signature) ?? prepare(signature)
  let findings: Map<number, Finding> | undefined
  for (let index = 0; index < rows.length; index++) {
    const row = rows[index] as CheckedRow
    // Training may have lacked each input at times, but an answer without any input is a guess.
    const isEmpty = row.length > 1 && row.every(isNull)
    for (let column = 0; column < inputs.length; column++) {
      const expected = inputs[column] as Expectation
      const cell = row[column] ?? null
      const code = isEmpty ? 'missing_input' : judge(cell, expected)
      if (code === null) continue
      findings ??= new Map()
      const key = 2 * column + Number(code === 'missing_input')
      if (!findings.has(key)) findings.set(key, { code, expected, rows: [], values: new Set() })
      const finding = findings.get(key) as Finding
      finding.rows.push(index)
      if (finding.values.size < mostValues && typeof cell !== 'object')
        finding.values.add(typeof cell === 'string' ? cell.slice(0, mostCharacters) : cell)
    }
  }
  if (findings === undefined) return undefined
  // Far numbers come last, so that they cannot crowd out a warning that `strict` refuses.
  const ranked = [...findings.values()].toSorted((a, b) => isFar(a) - isFar(b))
  return ranked.slice(0, mostWarnings).map(describe)
}

const isFar = ({ code }: Finding): number => Number(code === 'out_of_range')
const isNull = (cell: unknown): boolean => cell === null
const anyOffset = /(?:Z|[+-]\d\d:\d\d)$/
/** UTC is left out, because the model then sees the clock time as it was written. */
const shiftingOffset = /[+-](?!00:00)\d\d:\d\d$/

function judge(cell: CheckedRow[number], expected: Expectation): InputCode | null {
  if (typeof cell === 'object') return cell === null && expected.isComplete ? 'missing_input' : null
  const { categories, zone } = expected
  if (categories === undefined && expected.isNumber)
    return Number(cell) < expected.low || Number(cell) > expected.high ? 'out_of_range' : null
  let value = cell
  if (typeof cell === 'string') {
    if (zone !== undefined)
      return (zone === null ? shiftingOffset.test(cell) : !anyOffset.test(cell)) ? 'time_zone' : null
    // A long integer comes as text, while its categories are numbers.
    value = expected.isNumber ? Number(cell) : expected.trim ? cell.trim() : cell
  }
  if (categories?.has(value)) return null
  if (expected.nullTokens?.has(value)) return expected.isComplete ? 'missing_input' : null
  return categories === undefined ? null : 'unknown_category'
}

function prepare(signature: Signature): readonly Expectation[] {
  const inputs = signature.inputs.map((input, at) => buildExpectation(input, signature.histograms?.[at]))
  expectations.set(signature, inputs)
  return inputs
}

function buildExpectation(
  { name, type, required, min, max, zone, observed }: SignatureColumn,
  histogram: InputHistogram | undefined,
): Expectation {
  const categories = observed?.categories ?? (histogram && listCategories(histogram))
  const hadMissing = observed?.missing ?? histogram?.shares.at(-1) !== 0
  const [low, high] = histogram === undefined ? [-Infinity, Infinity] : findLimits(histogram)
  return {
    name,
    isComplete: !hadMissing && required !== false,
    categories: categories && new Set(categories),
    spellings: undefined,
    nullTokens: histogram?.null_tokens && new Set(histogram.null_tokens),
    trim: histogram?.trim ?? observed?.trim ?? false,
    isNumber: type === 'number',
    low: min ?? low,
    high: max ?? high,
    range: histogram?.range ? ` of ${histogram.range.min} to ${histogram.range.max}` : '',
    zone: type === 'datetime' && zone === undefined ? observed?.zone : undefined,
  }
}

function describe({ code, expected, rows, values: found }: Finding): PredictionWarning {
  const values = [...found]
  const message = `${show(expected.name)} ${explain(code, expected, values)}`
  return { code, input: expected.name, rows, values, message }
}

const fold = (value: Cell): string => String(value).trim().toLowerCase()

function explain(code: InputCode, expected: Expectation, values: readonly Cell[]): string {
  switch (code) {
    case 'missing_input':
      return expected.isComplete
        ? 'is missing, but training always had it; send a value'
        : 'is missing, and so is every other input; send a value'
    case 'out_of_range':
      return `is ${values.map(show).join(' or ')}, far outside the training range${expected.range}; check its unit`
    case 'time_zone':
      return expected.zone === null
        ? "has an offset and is converted to UTC, but training had none; leave it out, or declare the input's zone"
        : "has no offset and is read as UTC, but training had one; add it, or declare the input's zone"
    case 'unknown_category': {
      expected.spellings ??= new Map(Array.from(expected.categories ?? [], (each) => [fold(each), each]))
      const meant = expected.spellings.get(fold(values[0] ?? null))
      const advice =
        meant === undefined ? 'check the spelling, or train on newer data' : `did you mean ${show(meant)}?`
      return `is ${values.map(show).join(' or ')}, which training never had; ${advice}`
    }
  }
}
