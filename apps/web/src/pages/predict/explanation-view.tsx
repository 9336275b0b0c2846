import type { Explanation, PredictionsView } from '@celeriac/contracts/http'
import { Fragment } from 'react'
import { useTranslation } from 'react-i18next'
import { textOf } from '../../models/signature.ts'
import { Small } from '../../ui/tag.tsx'
import { useFormats } from '../../ui/format.tsx'
import styles from './predict.module.css'

interface Props {
  readonly prediction: PredictionsView['predictions'][number] | undefined
}

/** Smaller contributions are summed into one line. */
const mostColumns = 12
const mostReasons = 3

export const explanationOf = (prediction: Props['prediction']): Explanation | undefined =>
  prediction?.['explanation'] as Explanation | undefined

const sortBySize = (contributions: Explanation['contributions']): [string, number][] =>
  Object.entries(contributions).toSorted(([, a], [, b]) => Math.abs(b) - Math.abs(a))

function useSigned(): (amount: number) => string {
  const { number } = useFormats()
  return (amount) => `${amount > 0 ? '+' : ''}${number(amount, 3)}`
}

/** A bar for each column: to the right if it raised the output, to the left if it lowered it. */
export function ExplanationView({ prediction }: Props) {
  const { t } = useTranslation('models')
  const { number } = useFormats()
  const signed = useSigned()
  const explanation = explanationOf(prediction)
  if (explanation === undefined) return null
  const { scale, class: label, base, output, contributions } = explanation
  const lines = sortBySize(contributions)
  const rest = lines.splice(mostColumns)
  if (rest.length > 0)
    lines.push([
      t('predict.otherColumns', { number: rest.length }),
      rest.reduce((sum, [, each]) => sum + each, 0),
    ])
  const largest = Math.max(Number.MIN_VALUE, ...lines.map(([, amount]) => Math.abs(amount)))
  return (
    <section className={styles['answer']} aria-label={t('predict.contributions')}>
      <h3>{t('predict.contributions')}</h3>
      <dl className={`${styles['shares']} ${styles['contributions']}`}>
        {lines.map(([name, amount]) => {
          const width = (50 * Math.abs(amount)) / largest
          return (
            <Fragment key={name}>
              <dt>{name}</dt>
              <div aria-hidden>
                <i style={{ width: `${width}%`, marginInlineStart: `${amount < 0 ? 50 - width : 50}%` }} />
              </div>
              <dd>{signed(amount)}</dd>
            </Fragment>
          )
        })}
      </dl>
      <Small>
        {t('predict.sum', {
          base: number(base, 3),
          output: number(output, 3),
          scale: t(`predict.scale.${scale}`, { label: textOf(label) }),
        })}
      </Small>
    </section>
  )
}

/** The largest contributions, for a cell of a table. */
export function MainReasons({ prediction }: Props) {
  const signed = useSigned()
  return sortBySize(explanationOf(prediction)?.contributions ?? {})
    .slice(0, mostReasons)
    .map(([name, amount]) => `${name} ${signed(amount)}`)
    .join(', ')
}
