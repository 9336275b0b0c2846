/** The rule for names of columns, of CSV and of Parquet files. */
import { longestColumnName } from '@celeriac/core'
import { nameTooLong } from '../problems/limits.ts'
import { shownName } from '../problems/shown-name.ts'

/** What Python counts as blank, and the byte order mark, which files that were put together have in the middle. */
const blank = '[\\s\\u001c-\\u001f\\u0085\\ufeff]'
/** Without the lookbehind, a long run of blanks inside a name would take quadratic time. */
const outerBlanks = new RegExp(`^${blank}+|(?<!${blank})${blank}+$`, 'gu')

/**
 * The names in the first line of a CSV file, as operators read them: without the blanks around them. The first column may
 * have none, as in files that pandas and R write with their row numbers; it is called c0.
 */
export const namesOfHeader = (cells: readonly string[]): readonly string[] =>
  cells.map((cell, index) => {
    const name = cell.replaceAll(outerBlanks, '')
    return name === '' && index === 0 && cells.length > 1 ? 'c0' : name
  })

/** Joins the rows of a header, as in `sales_2025`. A merged cell has its text in the first of its columns only. */
export function joinHeaderRows(rows: readonly (readonly string[])[]): readonly string[] {
  const width = Math.max(...rows.map((cells) => cells.length))
  let previous: string[] = []
  return Array.from({ length: width }, (_, at) => {
    const parts = rows.map((cells) => (cells[at] ?? '').replaceAll(outerBlanks, ''))
    const firstFilled = Math.max(
      0,
      parts.findIndex((part) => part !== ''),
    )
    previous = [...previous.slice(0, firstFilled), ...parts.slice(firstFilled)]
    return previous.filter((part) => part !== '').join('_')
  })
}

/** Names an unnamed column by its position (`c2`), and numbers the repetitions of a name (`a`, `a_2`). */
export function makeNamesUnique(names: readonly string[]): readonly string[] {
  const taken = new Set(names)
  const lastNumbers = new Map<string, number>()
  return names.map((name, index) => {
    if (name !== '' && !lastNumbers.has(name)) {
      lastNumbers.set(name, 1)
      return name
    }
    const base = name === '' ? `c${index}` : name
    let [unique, number] = [base, lastNumbers.get(base) ?? 1]
    while (taken.has(unique)) unique = `${base}_${++number}`
    if (name !== '') lastNumbers.set(name, number)
    taken.add(unique)
    return unique
  })
}

/** What is wrong with the names of a file. */
export function problemsOfNames(names: readonly string[]): readonly string[] {
  const problems: string[] = []
  const seen = new Map<string, number>()
  for (const [index, name] of names.entries()) {
    const position = index + 1
    const first = seen.get(name)
    if (name.trim() === '') problems.push(`column ${position} has no name`)
    else if (name.length > longestColumnName) problems.push(nameTooLong(position))
    else if (name.includes('\0')) problems.push(`the name of column ${position} contains a NUL character`)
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
