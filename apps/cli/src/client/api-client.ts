import { createClient, operations, type ApiRequest, type Client } from '@celeriac/client'
import * as schemas from '@celeriac/contracts/http'
import type { z } from 'zod'
import { CliFault } from '../cli-fault.ts'
import { quickFetch } from './quick-fetch.ts'

/** A client whose answers are checked against the schemas of this version. `toFault` converts its errors. */
export const createCheckedClient = (server: string, token: string | null, team?: string): Client =>
  createClient({ server, token, team, fetch: quickFetch, parse: checkAnswer })

function checkAnswer(answer: unknown, { operation, path }: ApiRequest): unknown {
  const [, name = 'file', more = {}] = operation === undefined ? [] : operations[operation]
  if (name === 'file') return answer
  // oxlint-disable-next-line import/namespace
  const parsed = schemas[`${name}Schema`].safeParse(answer, { reportInput: true })
  if (parsed.success) return parsed.data
  if (parsed.error.issues.every(isNewValue)) return answer
  // An event that does not fit comes from a newer server and is dropped.
  if ('events' in more) return undefined
  throw new CliFault(
    'internal',
    'unexpected response from the server; are the CLI and the server the same version?',
    {
      details: { path, issues: parsed.error.issues.slice(0, 3).map((issue) => issue.message) },
    },
  )
}

/** A newer server may add values to an enum. Counts by state have those values as their keys. */
function isNewValue(issue: z.core.$ZodIssue): boolean {
  if (issue.code === 'invalid_union') return issue.errors.some((issues) => issues.every(isNewValue))
  if (issue.code === 'invalid_value') return typeof issue.input === 'string'
  return issue.code === 'invalid_key' || issue.code === 'unrecognized_keys'
}
