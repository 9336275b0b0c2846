import type { RunExplanationView } from '@celeriac/contracts/http'
import { useTranslation } from 'react-i18next'
import type { AnyState } from '../ui/state.tsx'
import { useFormats } from '../ui/format.tsx'
import { useNamedText } from '../text/named-text.ts'

type Reason = RunExplanationView['reasons'][number]

/** What an operator asks of a worker, or what a worker has. */
interface Resources {
  readonly milli_cpu: number
  readonly memory_mib: number
  readonly gpu: number
  readonly labels: Readonly<Record<string, string>>
}

const resourcesText = ({ milli_cpu: cpu, memory_mib: memory, gpu, labels }: Resources): string =>
  [
    cpu > 0 && `${cpu / 1_000} CPU`,
    memory > 0 && (memory % 512 === 0 ? `${memory / 1_024} GiB` : `${memory} MiB`),
    gpu > 0 && `${gpu} GPU`,
    ...Object.entries(labels).map((label) => label.join('=')),
  ]
    .filter(Boolean)
    .join(', ')

/** Some codes have a sentence for each of their cases. */
function keyOf({ code, details }: Reason): string {
  if (code === 'no_retry_left' && details['max'] === 0) return 'no_retry'
  if (code === 'run_waits_for_dag_limit' && details['ahead_of_dag'] === 0) return 'run_is_next'
  return code === 'fits_nowhere' && details['closest'] === null ? 'nobody_offers' : code
}

const instant = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d/

/** Reasons in the language and the time zone of the page, by their code; the server's sentence for codes that are new. */
export function useReasonText() {
  const { t, i18n } = useTranslation()
  const named = useNamedText()
  const { short, duration } = useFormats()

  const word = (value: unknown): string => {
    if (value === null || value === undefined || value === '') return '–'
    if (Array.isArray(value))
      return new Intl.ListFormat(i18n.language, { type: 'conjunction' }).format(value.map(word))
    if (typeof value === 'object') {
      if ('milli_cpu' in value) return resourcesText(value as Resources)
      if ('has' in value && 'worker' in value) return `${word(value.worker)} (${word(value.has)})`
      const { id, state } = value as { readonly id: string; readonly state: AnyState }
      return `${id} (${t(`state.${state}`)})`
    }
    if (typeof value !== 'string') return JSON.stringify(value)
    return instant.test(value) ? short(value) : value
  }
  const wordsOf = (details: Reason['details']): Record<string, string> =>
    Object.fromEntries(
      Object.entries(details).map(([name, value]) => [
        name,
        name === 'trigger_rule'
          ? (named('rule', word(value)) ?? word(value))
          : name.endsWith('_ms')
            ? duration(Number(value))
            : word(value),
      ]),
    )

  return (reason: Reason): string => named('reason', keyOf(reason), wordsOf(reason.details)) ?? reason.message
}
