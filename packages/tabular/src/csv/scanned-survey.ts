/**
 * Surveys scanned rows. `ColumnSurvey` decides about every cell that could tell it something new. A cell with the same
 * bytes as an earlier one, or with a shape that needs no more examples, only raises the counter that the earlier one raised.
 */
import { shapeCount, shapes } from '../cells/cell-shape.ts'
import { longestExact, needsExamples, type ColumnSurvey, type Counter } from '../cells/column-survey.ts'
import type { LineProblem } from '../problems/line-problem.ts'
import { misfit } from './csv-problems.ts'
import type { RowPattern } from './row-pattern.ts'
import type { RowScanner } from './row-scanner.ts'

const slotBits = 14
const longestValue = 32

const noCounters = (length: number): (Counter | null)[] => Array.from({ length }, () => null)

export class ScannedSurvey {
  readonly #scanner: RowScanner
  readonly #surveys: readonly ColumnSurvey[]
  readonly #pattern: RowPattern
  readonly #byShape: (Counter | null)[]
  /** A cache of recent cells of all columns, in which a cell replaces the one with the same hash. */
  readonly #byValue = noCounters(2 ** slotBits)
  /** For each slot: the column, quotes and length of its cell, and the bytes. */
  readonly #keys = new Int32Array(2 ** slotBits)
  readonly #values = new Uint8Array(longestValue * 2 ** slotBits)

  constructor(scanner: RowScanner, surveys: readonly ColumnSurvey[], pattern: RowPattern) {
    this.#pattern = pattern
    this.#scanner = scanner
    this.#surveys = surveys
    this.#byShape = noCounters(surveys.length * shapeCount)
  }

  /** Adds the row that the scanner holds. */
  addRow(line: number, problems: LineProblem[]): void {
    const found = this.#scanner.shapes
    const byShape = this.#byShape
    const width = found.length
    const sample = this.#pattern.startRow() ? this.#pattern : null
    for (let column = 0; column < width; column++) {
      let shape = found[column] ?? shapes.unknown
      if (shape === shapes.decimal && this.#mayBeRounded(column)) shape = shapes.unknown
      const known = byShape[column * shapeCount + shape] ?? null
      if (known !== null) {
        known.count++
        sample?.noteShape(column, shape, known, this.#surveys[column]?.needsLongNumbers === true)
      } else {
        const counter = this.#addValue(column, line, problems)
        if (counter !== null) sample?.noteValue(column, counter)
        if (shape !== shapes.unknown && counter !== null && !needsExamples(counter))
          byShape[column * shapeCount + shape] = counter
      }
    }
  }

  #mayBeRounded(column: number): boolean {
    const { starts, ends } = this.#scanner
    const length = (ends[column] ?? 0) - (starts[column] ?? 0)
    return length > longestExact && this.#surveys[column]?.needsLongNumbers === true
  }

  #addValue(column: number, line: number, problems: LineProblem[]): Counter | null {
    const { bytes, starts, ends, quoted } = this.#scanner
    const start = starts[column] ?? 0
    const length = (ends[column] ?? 0) - start
    if (length > longestValue) return this.#addCell(column, line, problems)
    const key = (column << 8) | ((quoted[column] ?? 0) << 7) | length
    let hash = Math.imul(key, 0x9e3779b1)
    for (let at = 0; at < length; at++) hash = Math.imul(hash ^ (bytes[start + at] ?? 0), 0x9e3779b1)
    const slot = hash >>> (32 - slotBits)
    const values = this.#values
    const known = this.#keys[slot] === key ? this.#byValue[slot] : null
    if (known) {
      let same = 0
      while (same < length && values[slot * longestValue + same] === bytes[start + same]) same++
      if (same === length) {
        known.count++
        return known
      }
    }
    for (let at = 0; at < length; at++) values[slot * longestValue + at] = bytes[start + at] ?? 0
    this.#keys[slot] = key
    return (this.#byValue[slot] = this.#addCell(column, line, problems))
  }

  #addCell(column: number, line: number, problems: LineProblem[]): Counter | null {
    const survey = this.#surveys[column]
    const cell = this.#scanner.readCell(column)
    const counter = survey?.add(cell, this.#scanner.quoted[column] === 1, line)
    if (survey !== undefined && counter === null) problems.push(misfit(survey, cell, line))
    return counter ?? null
  }
}
