import type { DatasetPreviewView } from '@celeriac/contracts/http'
import { useState } from 'react'
import { useTranslation } from 'react-i18next'
import { Histogram } from '../../learn/charts.tsx'
import { isCode } from '../../learn/dataset-preview.ts'
import { Small } from '../../learn/tag.tsx'
import { Button } from '../../ui/button.tsx'
import { useFormats } from '../../ui/format.tsx'
import { Card, Row, Stack } from '../../ui/page.tsx'
import styles from './dataset.module.css'
import { TwoColumns, type PreviewProps } from './two-columns.tsx'

/** More labels are not read. */
const mostLabels = 7

/** Charts that are drawn at once; a table may have thousands of columns. */
const step = 24

/** The values of each column, and of two beside each other. */
export function Explore({ preview, total }: PreviewProps) {
  const { t } = useTranslation('data')
  const { t: common } = useTranslation()
  const { number } = useFormats()
  const [most, setMost] = useState(step)
  return (
    <Stack>
      <TwoColumns total={total} preview={preview} />
      {!preview.is_whole && <Small>{t('page.sampled', { shown: number(preview.sampled_rows) })}</Small>}
      <div className={styles['cards']}>
        {preview.columns.slice(0, most).map((column) => (
          <ColumnCard key={column.name} column={column} rows={preview.sampled_rows} />
        ))}
      </div>
      {preview.columns.length > most && (
        <Row>
          <Button onPress={() => setMost(most + step)}>{common('action.more')}</Button>
        </Row>
      )}
    </Stack>
  )
}

interface ColumnCardProps {
  readonly column: DatasetPreviewView['columns'][number]
  readonly rows: number
}

function ColumnCard({ column, rows }: ColumnCardProps) {
  const { t } = useTranslation('data')
  const { number, percent } = useFormats()
  const { name, top, numbers, distinct } = column
  const bins = numbers?.histogram ?? []
  const label = t('page.histogram', { name })
  if (bins.length > 0 && !isCode(column))
    return (
      <Card title={name}>
        <Histogram label={label} bins={bins} />
      </Card>
    )
  return (
    <Card title={name}>
      <ul className={styles['top']} aria-label={label}>
        {top.slice(0, mostLabels).map(({ value, count }) => (
          <li key={value}>
            <i style={{ width: `${(100 * count) / Math.max(1, top[0]?.count ?? 1)}%` }} aria-hidden />
            <span>{value}</span>
            <small>{percent(count / Math.max(1, rows))}</small>
          </li>
        ))}
      </ul>
      {distinct > mostLabels && <Small>{t('page.ofDistinct', { shown: number(distinct) })}</Small>}
    </Card>
  )
}
