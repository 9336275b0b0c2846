/**
 * The server writes English. Other languages have a sentence for each of its codes, which quotes the server's own where
 * only that names the value or the limit. A code without a sentence leaves the server's as it is.
 */
import type { ProblemView } from '@celeriac/contracts/http'
import i18next from 'i18next'
import { toPaletteWords } from './palette-words.ts'

interface Said {
  readonly code: string
  readonly message: string
}

function translated(
  group: string,
  { code, message: said }: Said,
  values: Readonly<Record<string, string | number | undefined>> = {},
): string {
  const message = toPaletteWords(withoutCodeName(said))
  const sentence: unknown = i18next.isInitialized
    ? i18next.getResource(i18next.language, 'server', `${group}.${code}`)
    : undefined
  if (typeof sentence !== 'string') return message
  const known: typeof values = { ...values, message }
  // Where a value is not known, the server's sentence takes its place: it has that value in it.
  return sentence.replaceAll(/\{\{(\w+)\}\}/g, (_, name: string) => String(known[name] ?? message))
}

/** Workers name inline code `<code>` as if it were a file, which reads like stray markup. */
export const withoutCodeName = (message: string): string => message.replace(/(^|: )<code>, line /, '$1Line ')

export const errorText = (error: Said): string => translated('error', error)

/** Recognizes the serving check's advice to set `row_wise`. A stored warning has only a code and a message. */
export function readRowWiseAdvice(
  message: string,
): { readonly operator: string; readonly finding: string } | null {
  const [, operator, finding] =
    /^operator "(.+?)" \(algo_local_python\) (.+)\. (?:Set|Unless it reads other rows, as lags do, set) row_wise: true, or write it as fit and transform$/.exec(
      message,
    ) ?? []
  return operator === undefined || finding === undefined ? null : { operator, finding }
}

export function warningText(
  warning: Said & { readonly columns?: readonly string[] },
  titleOf = (id: string): string => id,
): string {
  const advice = readRowWiseAdvice(warning.message)
  const named = warning.columns === undefined ? '' : `：${warning.columns.join(', ')}`
  if (advice === null) return translated('warning', warning, { columns: named })
  const columns = /^makes (.+), and a served model/.exec(advice.finding)?.[1]
  const finding = columns === undefined ? advice.finding : i18next.t('canvas:rowWise.makes', { columns })
  return i18next.t('canvas:rowWise.advice', { name: titleOf(advice.operator), finding })
}

export const problemText = (problem: Said & Pick<ProblemView, 'parameter' | 'port'>): string =>
  translated('problem', problem, { parameter: problem.parameter, port: problem.port?.index })
