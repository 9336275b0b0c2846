import { useTranslation } from 'react-i18next'
import type { Answer } from '../../models/ask-model.ts'
import { textOf } from '../../models/signature.ts'
import { Small, Tag } from '../../ui/tag.tsx'
import { useFormats } from '../../ui/format.tsx'
import { ExplanationView } from './explanation-view.tsx'
import styles from './predict.module.css'

/** More labels are not looked at. */
const mostLabels = 8

/** The answer for one row: the label or number, how sure the model is, and how long it took. */
export function AnswerView({ answer: { predictions, model, route, ms } }: { readonly answer: Answer }) {
  const { t } = useTranslation('models')
  const { number, percent, duration } = useFormats()
  const [prediction = {}] = predictions
  const { predict_result: result, cluster } = prediction
  const shares = Object.entries((prediction['probabilities'] ?? {}) as Readonly<Record<string, number>>)
    .toSorted(([, a], [, b]) => b - a)
    .slice(0, mostLabels)
  return (
    <div className={styles['answer']} role="status" aria-label={t('predict.answer')}>
      <div className={styles['result']}>
        {typeof cluster === 'number' && t('predict.cluster', { cluster })}
        {typeof cluster !== 'number' && (typeof result === 'number' ? number(result, 6) : textOf(result))}
      </div>
      {shares.length > 0 && (
        <dl className={styles['shares']} aria-label={t('predict.probabilities')}>
          {shares.map(([label, share]) => (
            <Share key={label} label={label} share={share} text={percent(share)} />
          ))}
        </dl>
      )}
      <ExplanationView prediction={prediction} />
      <p>
        <Tag tone={route === 'canary' ? 'warn' : 'good'}>{t('version', model)}</Tag>
        <Small>
          {t(`predict.${route}`)} {ms !== null && `· ${duration(ms)}`}
        </Small>
      </p>
    </div>
  )
}

const Share = ({
  label,
  share,
  text,
}: {
  readonly label: string
  readonly share: number
  readonly text: string
}) => (
  <>
    <dt>{label}</dt>
    <div aria-hidden>
      <i style={{ width: `${share * 100}%` }} />
    </div>
    <dd>{text}</dd>
  </>
)
