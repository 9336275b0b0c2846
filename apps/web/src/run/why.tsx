import type { RunExplanationView } from '@celeriac/contracts/http'
import { Lightbulb } from 'lucide-react'
import { useTranslation } from 'react-i18next'
import { requests } from '../api/client.ts'
import { useRead } from '../api/queries.ts'
import { Loaded } from '../ui/loaded.tsx'
import { useNamedText } from '../text/named-text.ts'
import { useReasonText } from './reason-text.ts'
import styles from './why.module.css'

type Explanation = Pick<RunExplanationView, 'summary' | 'reasons' | 'next'>

/** The first reason; the others, and what would move it on, on a click. */
export function Reasons({ from, isOpen = false }: { readonly from: Explanation; readonly isOpen?: boolean }) {
  const { t, i18n } = useTranslation('runs')
  const textOf = useReasonText()
  const named = useNamedText()
  const [first, ...others] = from.reasons
  const translated = i18n.language === 'en' || first === undefined ? null : named('next', first.code)
  const next = from.next === null ? null : (translated ?? from.next)
  return (
    <div className={styles['why']}>
      <p>{first === undefined ? from.summary : textOf(first)}</p>
      {(others.length > 0 || next !== null) && (
        <details open={isOpen}>
          <summary>{t('why.more')}</summary>
          {others.length > 0 && (
            <ul>
              {others.map((reason, index) => (
                <li key={index}>{textOf(reason)}</li>
              ))}
            </ul>
          )}
          {next !== null && (
            <p className={styles['next']}>
              <Lightbulb size={14} aria-hidden />
              <span>{t('why.next', { next })}</span>
            </p>
          )}
        </details>
      )}
    </div>
  )
}

/** Why an operator is where it is, asked again while it is there. */
export function WhyOperator({ run, operator }: { readonly run: string; readonly operator: string }) {
  const explanation = useRead(requests.explainOperator(run, operator), { everyMs: 3_000 })
  return <Loaded from={explanation}>{(loaded) => <Reasons from={loaded} />}</Loaded>
}

/** Why a run does not go on: one sentence. */
export function WhyRun({ run }: { readonly run: string }) {
  const textOf = useReasonText()
  const { data } = useRead(requests.explainRun(run, { limit: 1 }), { everyMs: 3_000 })
  const first = data?.reasons[0]
  if (data === undefined) return null
  return <strong className={styles['line']}>{first === undefined ? data.summary : textOf(first)}</strong>
}
