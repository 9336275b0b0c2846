import { nearestName } from '../../names/nearest-name.ts'
import { type DocumentPath, formatPath } from './document-path.ts'
import { type Problem, type ProblemCode, problemCodes } from './problem.ts'
import { subjectAt } from './problem-subject.ts'
import { offsetOf, type YamlNode } from '../yaml/yaml-tree.ts'

export interface ProblemReport {
  readonly code: ProblemCode
  readonly message: string
  readonly path: DocumentPath
  /** Point at the key instead of the value. */
  readonly atKey?: boolean
  /** Where in the source, when the path cannot say it. */
  readonly offset?: number
  readonly suggestion?: string | undefined
  /** The port that it is about, when the path cannot say it. */
  readonly port?: Problem['port']
}

/** The part of a problem that says where it is. */
export type ProblemPlace = Omit<Problem, 'code' | 'severity' | 'message' | 'suggestion'>

/** Comparisons of names that one document may cost; beyond it problems come without a suggestion. */
const comparisonBudget = 200_000

/** Problems of each severity that are kept to choose the listed ones from, as a multiple of the limit. */
const keptPerListed = 10

/** Collects the problems of one document. */
export class ProblemList {
  /** The codes of the warnings that are left out from now on. */
  silence: readonly string[] = []
  readonly #positionOf: (offset: number) => SourcePosition
  readonly #limit: number
  readonly #reports: (ProblemReport & { readonly offset: number })[] = []
  readonly #spoiled = new Set<string>()
  #root: YamlNode | undefined
  #comparisons = 0
  readonly #counts = { error: 0, warning: 0 }

  constructor(source: string, limit: number) {
    this.#positionOf = sourceLines(source)
    this.#limit = limit
  }

  /** From now on paths are looked up in this tree. */
  locateIn(root: YamlNode): void {
    this.#root = root
  }

  /** The paths that have problems. */
  get paths(): readonly DocumentPath[] {
    return this.#reports.map(({ path }) => path)
  }

  get hasErrors(): boolean {
    return this.#counts.error > 0
  }

  /**
   * Notes that the value at `path` could not be read and stands as null: what is later said about it is left out.
   * The problem itself must have been added before.
   */
  spoil(path: DocumentPath): void {
    for (let length = path.length; length > 0; length -= 1) {
      this.#spoiled.add(`${length === path.length ? 'at' : 'below'} ${formatPath(path.slice(0, length))}`)
    }
  }

  /** True when a value at or below `path` could not be read. */
  isSpoiled(path: DocumentPath): boolean {
    if (this.#spoiled.size === 0) return false
    const place = formatPath(path)
    return this.#spoiled.has(`at ${place}`) || this.#spoiled.has(`below ${place}`)
  }

  /** True when further problems would only be counted: reading on serves nobody. */
  get isFull(): boolean {
    return this.#counts.error > this.#limit * keptPerListed
  }

  add(report: ProblemReport): void {
    if (this.silence.includes(report.code)) return
    if (this.#spoiled.size > 0 && this.#spoiled.has(`at ${formatPath(report.path)}`)) return
    const { severity } = problemCodes[report.code]
    this.#counts[severity] += 1
    if (this.#counts[severity] > this.#limit * keptPerListed) return
    const part = report.atKey === true ? 'key' : 'value'
    const offset = report.offset ?? (this.#root === undefined ? 0 : offsetOf(this.#root, report.path, part))
    this.#reports.push({ ...report, offset })
  }

  /** The place of a value, for a problem that is found after the document was read. */
  locate(path: DocumentPath): ProblemPlace {
    const offset = this.#root === undefined ? 0 : offsetOf(this.#root, path, 'value')
    return { ...this.#positionOf(offset), path: formatPath(path), ...subjectAt(path, this.#root?.value) }
  }

  /** The nearest candidate, as long as this document's budget for comparisons lasts. */
  nearest(name: string, candidates: ReadonlySet<string> | readonly string[]): string | undefined {
    const count = 'size' in candidates ? candidates.size : candidates.length
    return this.tryCompare(count) ? nearestName(name, candidates) : undefined
  }

  /** Charges comparisons to this document's budget. Returns false once it is used up. */
  tryCompare(count: number): boolean {
    this.#comparisons += count
    return this.#comparisons <= comparisonBudget
  }

  /** All problems in the order of the source; errors first where there are too many. */
  toProblems(): readonly Problem[] {
    const toProblem = (report: ProblemReport & { readonly offset: number }): Problem => ({
      code: report.code,
      severity: problemCodes[report.code].severity,
      message: report.message,
      ...this.#positionOf(report.offset),
      path: formatPath(report.path),
      ...(report.suggestion === undefined ? {} : { suggestion: report.suggestion }),
      ...subjectAt(report.path, this.#root?.value),
      ...(report.port === undefined ? {} : { port: report.port }),
    })
    const shown = this.#reports.length > this.#limit ? this.#errorsFirst() : this.#reports
    const sorted = shown.toSorted((a, b) => a.offset - b.offset).map(toProblem)
    const hidden = this.#counts.error + this.#counts.warning - shown.length
    if (hidden === 0) return sorted
    const last = sorted.at(-1)
    return [
      ...sorted,
      {
        code: 'too_many_problems',
        severity: 'error',
        message: `${hidden} more problems are not listed; fix these first`,
        line: last?.line ?? 1,
        column: last?.column ?? 1,
        path: '',
      },
    ]
  }

  #errorsFirst(): readonly (ProblemReport & { readonly offset: number })[] {
    const weight = (report: ProblemReport): number => (problemCodes[report.code].severity === 'error' ? 0 : 1)
    return this.#reports
      .toSorted((a, b) => weight(a) - weight(b) || a.offset - b.offset)
      .slice(0, this.#limit)
  }
}

interface SourcePosition {
  /** From 1. */
  readonly line: number
  /** From 1, in UTF-16 code units. */
  readonly column: number
}

const lineBreak = /\r\n|\n|\r/g

/** Turns offsets into lines and columns. The table of line starts is built when first needed: most documents are fine. */
function sourceLines(source: string): (offset: number) => SourcePosition {
  let starts: number[] | undefined
  return (offset) => {
    starts ??= [0, ...Array.from(source.matchAll(lineBreak), (match) => match.index + match[0].length)]
    let low = 0
    let high = starts.length - 1
    while (low < high) {
      const middle = (low + high + 1) >> 1
      if ((starts[middle] ?? 0) <= offset) low = middle
      else high = middle - 1
    }
    return { line: low + 1, column: offset - (starts[low] ?? 0) + 1 }
  }
}
