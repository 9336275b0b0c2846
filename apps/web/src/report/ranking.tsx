import type { RankingView } from '@celeriac/contracts/http'
import { useTranslation } from 'react-i18next'
import { useAlgorithmTitle } from '../api/algorithms.ts'
import { useFormats } from '../ui/format.tsx'
import { Table } from '../ui/table.tsx'
import { isKnownMeasure } from './measures.ts'
import styles from './report.module.css'

export function Ranking({ ranking }: { readonly ranking: RankingView }) {
  const { metric, folds, entries, withheld } = ranking
  const { t, i18n } = useTranslation('models')
  const { number } = useFormats()
  const titleOf = useAlgorithmTitle()
  if (withheld === true) return <p>{t('ranking.withheld')}</p>
  const nameOf = (name: string): string => (name === 'baseline' ? t('ranking.baseline') : titleOf(name))
  const list = (wanted: string): string =>
    new Intl.ListFormat(i18n.language).format(
      entries.filter(({ standing }) => standing === wanted).map(({ algorithm }) => nameOf(algorithm)),
    )
  const names = { best: list('best'), others: list('within_noise') }
  const isUseless = entries.some(
    ({ algorithm, standing }) => algorithm === 'baseline' && standing !== 'worse',
  )
  return (
    <>
      <p>
        {t(isUseless ? 'ranking.useless' : names.others === '' ? 'ranking.clear' : 'ranking.close', names)}
      </p>
      <Table
        label={t('ranking.title')}
        rows={entries}
        keyOf={({ algorithm }) => algorithm}
        columns={[
          { title: t('algorithm'), cell: ({ algorithm }) => nameOf(algorithm) },
          {
            title: isKnownMeasure(metric) ? t(`measure.${metric}`) : metric,
            align: 'end',
            cell: ({ score, margin }) =>
              score === null
                ? '–'
                : `${number(score)}\u00A0±\u00A0${number(Number((margin ?? 0).toPrecision(2)))}`,
          },
          { title: t('ranking.result'), cell: ({ standing }) => t(`ranking.standing.${standing}`) },
        ]}
      />
      {entries.map(
        ({ algorithm, error }) =>
          error !== undefined && <p key={algorithm}>{`${nameOf(algorithm)}: ${error}`}</p>,
      )}
      <p className="hint">{t('ranking.method', { folds })}</p>
    </>
  )
}

export function ImportantColumns({
  columns = [],
}: {
  readonly columns: RankingView['important_columns'] | undefined
}) {
  const { t } = useTranslation('models')
  const { percent } = useFormats()
  if (columns.length === 0) return null
  return (
    <section className={styles['chart']} aria-label={t('ranking.columns')}>
      <h3>{t('ranking.columns')}</h3>
      <ol className={styles['shares']}>
        {columns.map(({ column, share }) => (
          <li key={column}>
            <span>{column}</span>
            <i style={{ width: `${share * 100}%` }} />
            <span>{percent(share)}</span>
          </li>
        ))}
      </ol>
    </section>
  )
}
