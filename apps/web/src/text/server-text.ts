/**
 * The server writes English. Other languages have a sentence for each of its codes, which quotes the server's own where
 * only that names the value or the limit. A code without a sentence leaves the server's as it is.
 */
import type { ProblemView } from '@celeriac/contracts/http'
import i18next from 'i18next'

interface Said {
  readonly code: string
  readonly message: string
}

function translated(
  group: string,
  { code, message }: Said,
  values: Readonly<Record<string, string | number | undefined>> = {},
): string {
  const sentence: unknown = i18next.isInitialized
    ? i18next.getResource(i18next.language, 'server', `${group}.${code}`)
    : undefined
  if (typeof sentence !== 'string') return message
  const known: typeof values = { ...values, message }
  // Where a value is not known, the server's sentence takes its place: it has that value in it.
  return sentence.replaceAll(/\{\{(\w+)\}\}/g, (_, name: string) => String(known[name] ?? message))
}

export const errorText = (error: Said): string => translated('error', error)

export const warningText = (warning: Said): string => translated('warning', warning)

export const problemText = (problem: Said & Pick<ProblemView, 'parameter' | 'port'>): string =>
  translated('problem', problem, { parameter: problem.parameter, port: problem.port?.index })
