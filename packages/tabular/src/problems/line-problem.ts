import { AppError, type ReadingDoubt } from '@celeriac/core'

/** What is wrong with a file, and where; line null = the file as a whole. Lines count from 1, the header included. */
export interface LineProblem {
  readonly line: number | null
  readonly message: string
  /** The column that it is about, by its name. */
  readonly column?: string
  /** What the cell holds, and how to mend it. */
  readonly fix?: string
}

export const datasetMalformed = (problems: readonly LineProblem[]): AppError =>
  new AppError('VALIDATION_DATASET_MALFORMED', 'the data set file cannot be read in its declared format', {
    details: {
      problems: problems.map(({ line, message, column = '', fix = null }) => ({
        code: 'dataset_malformed',
        severity: 'error',
        message,
        line,
        column: null,
        path: column,
        suggestion: fix,
      })),
    },
  })

export const fileMalformed = (message: string, fix?: string): AppError =>
  datasetMalformed([{ line: null, message, ...(fix === undefined ? {} : { fix }) }])

/** A doubt about the file as a whole, with the sets of options that settle it. */
export const fileDoubt = (
  code: ReadingDoubt['code'],
  value: string,
  message: string,
  ...choices: readonly Readonly<Record<string, string>>[]
): ReadingDoubt => ({
  code,
  column: null,
  line: null,
  value,
  message,
  choices: choices.map((choice) =>
    Object.entries(choice).map(([name, setting]) => ({ name, value: setting })),
  ),
})
