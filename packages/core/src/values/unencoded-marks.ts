import { isMapping } from '../encoding/json.ts'
import type { PlanOperator } from '../plans/plan.ts'

/**
 * The marks of forms and XML that references have put unencoded into the text body of an HTTP call. That happens if the
 * document does not spell out the content type. Only the worker learns that type, so it judges them.
 */
export function findUnencodedMarks({ algoName, params, templates = [] }: PlanOperator): string {
  const { body, headers } = params
  if (algoName !== 'algo_local_http' || typeof body !== 'string') return ''
  const isType = (name: unknown = 'content-type'): boolean => String(name).toLowerCase() === 'content-type'
  const isComputed = templates.some(({ path }) => path[1] === 'headers' && isType(path[2]))
  if (!isComputed && isMapping(headers) && Object.keys(headers).some(isType)) return ''
  const { parts = [] } = templates.find(({ path }) => path[1] === 'body') ?? {}
  const written = parts.map((part) => (typeof part === 'string' ? part : '\uFFFC')).join('')
  // A body that is one reference is sent as it is, and one that looks like JSON is encoded.
  if (written.trim().length < 2 || parts.some((part) => typeof part !== 'string' && part.encoding)) return ''
  const marks = /<[^<>\uFFFC]*\uFFFC/.test(written) ? /[&+%<>"']/g : /[&+%<]/g
  const isAdded = (mark: string): boolean => body.split(mark).length > written.split(mark).length
  return [...new Set(body.match(marks))].filter(isAdded).join('')
}
