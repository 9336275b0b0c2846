/** The server describes a document. A form asks for what is missing, in the language of the page. */
import type { ProblemView } from '@celeriac/contracts/http'
import i18next from 'i18next'
import { problemText } from '../text/server-text.ts'

type Problem = Pick<ProblemView, 'code' | 'message' | 'path' | 'parameter' | 'port'>

const blank =
  /must not be empty$|got (string )?""$|needs? (one value|a list of values)$|is needed, unless a fitted|^\w+: give the /
const promptsByPath = [
  [/\.(column|target|\w+_col|\w+_from)$|\.(\w*keys|order)(\[\d+\])?$/, 'column'],
  [/\.op$/, 'comparison'],
  [/\.aggregates\W/, 'function'],
  [/\.model$/, 'model'],
  [/\.name$/, 'name'],
  [/\.expression$/, 'expression'],
  [/\.(expressions|replacements|by|types|aggregates)$/, 'row'],
] as const

/** Names the prompt for a problem that only says that something has not been filled in yet. */
export function findPrompt({ code, message, path, parameter = '' }: Problem) {
  if (code === 'input_unwired') return 'input'
  if (/exactly one of (data_id|dataset) and/.test(message)) return 'source'
  if (message.endsWith('give an expression or conditions')) return 'condition'
  if (code !== 'missing_parameter' && !blank.test(message)) return undefined
  if (message.endsWith(' a name')) return 'name'
  const place = path.includes('.params.') ? path : `.${parameter}`
  return promptsByPath.find(([pattern]) => pattern.test(place))?.[1] ?? 'value'
}

/** The text below a field, which need not name the algorithm or the parameter. */
export function describeAtField(problem: Problem): string {
  const prompt = findPrompt(problem)
  if (prompt !== undefined) return i18next.t(`forms:prompt.${prompt}`)
  const message = problem.message.replace(/^\w+: /, '')
  const [, type] = /^must be (integer|number)(?: or null)?, got /.exec(message) ?? []
  if (type !== undefined)
    return i18next.t(type === 'integer' ? 'forms:prompt.integer' : 'forms:unreadable.number')
  for (const bound of ['least', 'most', 'more', 'less'] as const) {
    const [, value, limit] =
      new RegExp(`^(\\S+) is not allowed: it must be (?:at ${bound}|${bound} than) (\\S+)$`).exec(message) ??
      []
    if (limit !== undefined) return i18next.t(`forms:bound.${bound}`, { value, limit })
  }
  return problemText({ ...problem, message })
}
