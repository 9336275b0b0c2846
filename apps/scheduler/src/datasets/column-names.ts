/** The rule for names of columns, of CSV and of Parquet files. */
import { longestColumnName } from '@celeriac/contracts'
import { nameTooLong } from './limits.ts'
import { shownName } from './shown-name.ts'

/** What Python counts as blank, and the byte order mark, which files that were put together have in the middle. */
const blanks = '[\\s\\u001c-\\u001f\\u0085\\ufeff]+'
const outerBlanks = new RegExp(`^${blanks}|${blanks}$`, 'gu')

/**
 * The names in the first line of a CSV file, as operators read them: without the blanks around them. The first column may
 * have none, as in files that pandas and R write with their row numbers; it is called c0.
 */
export const namesOfHeader = (cells: readonly string[]): readonly string[] =>
  cells.map((cell, index) => {
    const name = cell.replaceAll(outerBlanks, '')
    return name === '' && index === 0 && cells.length > 1 ? 'c0' : name
  })

/** What is wrong with the names of a file. */
export function problemsOfNames(names: readonly string[]): readonly string[] {
  const problems: string[] = []
  const seen = new Map<string, number>()
  for (const [index, name] of names.entries()) {
    const position = index + 1
    const first = seen.get(name)
    if (name.trim() === '') problems.push(`column ${position} has no name`)
    else if (name.length > longestColumnName) problems.push(nameTooLong(position))
    else if (name.includes('\0')) problems.push(`the name of column ${position} holds a NUL character`)
    else if (first === undefined) seen.set(name, position)
    else problems.push(`columns ${first} and ${position} are both named ${shownName(name)}`)
  }
  return problems
}

/** What is wrong with the names that operators and requests will use: those after renaming. */
export const problemsOfFinalNames = (names: readonly string[]): readonly string[] =>
  names.flatMap((name, index) =>
    name === '__proto__'
      ? [
          `column ${index + 1} is named "__proto__", which rows in JSON cannot have as a key; rename it, with rename=__proto__:proto for example`,
        ]
      : [],
  )
