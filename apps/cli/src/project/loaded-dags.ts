import type { ProblemView } from '@celeriac/contracts'
import type { PackedDocument } from '../steps/pack-document.ts'

/** `file` is the path that the user can open. */
export type FileProblem = ProblemView & { readonly file: string }

export interface LoadedDag extends PackedDocument {
  readonly file: string
}

export interface LoadedFiles {
  readonly dags: readonly LoadedDag[]
  /** Those of files that gave no DAG, and those between DAGs. */
  readonly problems: readonly FileProblem[]
}

export const isError = ({ severity }: ProblemView): boolean => severity === 'error'

/** Other documents do not pay for loading the parsers. */
export const mayHoldCode = ({ text }: LoadedDag): boolean => /python|sql|expression|query/.test(text)

export const inFile = (file: string, problems: readonly ProblemView[]): FileProblem[] =>
  problems.map((problem) => ({ ...problem, file }))

export const fileError = (
  file: string,
  code: string,
  message: string,
  line: number | null = null,
): FileProblem => ({
  file,
  code,
  severity: 'error',
  message,
  line,
  column: null,
  path: '',
  suggestion: null,
})

export const problemKey = ({ file, line, column, path, message }: FileProblem): string =>
  JSON.stringify([file, line, column, path, message])

/** By file and line, and each once: a broken helper is a problem of every DAG that imports it. */
export const sortProblems = <T extends FileProblem>(problems: readonly T[]): T[] =>
  [...new Map(problems.map((each) => [problemKey(each), each])).values()].toSorted(
    (a, b) => Number(a.file > b.file) - Number(a.file < b.file) || (a.line ?? 0) - (b.line ?? 0),
  )
