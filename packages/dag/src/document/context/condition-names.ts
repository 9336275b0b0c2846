import { isRunFact } from '@celeriac/core'
import { isRunTime } from './declared-parameters.ts'
import { leadingId, renameInReferences } from './references.ts'
import { type SqlToken, sqlTokens } from './sql-tokens.ts'

/** A piece of a condition's text. One that reads a value has the name of that value, without quotes. */
interface Piece {
  readonly written: string
  readonly name: string | null
}

type Ids = Pick<ReadonlySet<string>, 'has'>

/** Braces around the whole expression are dropped, because that is how GitHub Actions writes a condition. */
export const conditionTokens = (text: string): SqlToken[] =>
  sqlTokens(/^\$\{\{([^{}]+)\}\}$/.exec(text.trim())?.[1]?.trim() || text, false)

/** Joins names with dots between them, such as `evaluate.auc`, into one piece. */
export function piecesOf(tokens: readonly SqlToken[]): Piece[] {
  const textAt = (at: number): string => tokens[at]?.text ?? ''
  const isName = (at: number): boolean => tokens[at]?.kind === 'name' || textAt(at).startsWith('"')
  const pieces: Piece[] = []
  for (let at = 0; at < tokens.length; at += 1) {
    let written = textAt(at)
    for (; isName(at) && textAt(at + 1) === '.' && isName(at + 2); at += 2) written += `.${textAt(at + 2)}`
    pieces.push({ written, name: isName(at) && textAt(at + 1) !== '(' ? written.replaceAll('"', '') : null })
  }
  return pieces
}

/** The operator whose metric or value a name is. */
export function operatorNamedBy(name: string, ids: Ids): string | null {
  const runValue = name.startsWith('run.') ? name.slice('run.'.length) : ''
  if (isRunFact(runValue) || isRunTime(runValue.replace(/\.\w+$/, ''))) return null
  return leadingId(name, ids)
}

/** A condition may spell `evaluate.auc` as a reference does: `operators.evaluate.auc`. */
export function withoutOperatorsScope(name: string, ids: Ids): string {
  const short = name.replace(/^operators\./, '')
  return leadingId(name, ids) === null && leadingId(short, ids) !== null ? short : name
}

/** The condition with other ids for the operators that it names. */
export function renameInCondition(text: string, ids: Ids, renamed: (id: string) => string): string {
  const pieces = piecesOf(conditionTokens(text))
  const texts = pieces.map(({ written, name }) => {
    const short = name === null ? null : withoutOperatorsScope(name, ids)
    const id = short === null ? null : operatorNamedBy(short, ids)
    if (short === null || id === null) return renameInReferences(written, ids, renamed)
    if (renamed(id) === id) return written
    const next = renamed(id) + short.slice(id.length)
    return /^[a-z_]\w*\.[a-z_]\w*$/i.test(next) ? next : `"${next}"`
  })
  return texts.every((each, at) => each === pieces[at]?.written) ? text : texts.join('')
}
