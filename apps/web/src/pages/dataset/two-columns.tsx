import type { DatasetPreviewView } from '@celeriac/contracts/http'
import { useMemo } from 'react'
import { useTranslation } from 'react-i18next'
import { useSearchState } from '../../app/search.ts'
import { ScatterChart } from '../../learn/charts.tsx'
import { isCode, isNumeric } from '../../learn/dataset-preview.ts'
import { pointsOf } from '../../learn/points.ts'
import { Small } from '../../learn/tag.tsx'
import { isRowNumber } from '../../learn/training.ts'
import { Note } from '../../ui/fault.tsx'
import { Select } from '../../ui/fields.tsx'
import { useFormats } from '../../ui/format.tsx'
import { Card } from '../../ui/page.tsx'
import styles from './dataset.module.css'

export interface PreviewProps {
  readonly preview: DatasetPreviewView
  readonly total: number
}

/** The columns are in the address: a picture can be sent to somebody. */
export function TwoColumns({ preview, total }: PreviewProps) {
  const { t } = useTranslation('data')
  const { number } = useFormats()
  const { columns, rows } = preview
  // Codes and ids make bad pictures: they come last.
  const isPlain = (column: (typeof columns)[number]): number =>
    Number(isCode(column) || isRowNumber(column.name))
  const numeric = columns
    .filter(isNumeric)
    .toSorted((a, b) => isPlain(a) - isPlain(b))
    .map(({ name }) => name)
  const [x, setX] = useSearchState<string>('x', numeric[0] ?? '')
  const [y, setY] = useSearchState<string>('y', numeric[1] ?? '')
  const [colour, setColour] = useSearchState<string>('colour', columns.at(-1)?.name ?? '')
  const points = useMemo(() => pointsOf(preview, { x, y, colour }), [preview, x, y, colour])
  if (numeric.length < 2) return null
  const choices = columns.filter(isNumeric).map(({ name }) => ({ value: name, label: name }))
  const label = colour === '' ? t('scatter.label', { x, y }) : t('scatter.labelColoured', { x, y, colour })
  return (
    <Card title={t('scatter.title')}>
      <div className={styles['three']}>
        <Select label={t('scatter.x')} value={x} choices={choices} onChange={setX} />
        <Select label={t('scatter.y')} value={y} choices={choices} onChange={setY} />
        <Select
          label={t('scatter.colour')}
          value={colour}
          choices={[
            { value: '', label: t('scatter.none') },
            ...columns.map(({ name }) => ({ value: name, label: name })),
          ]}
          onChange={setColour}
        />
      </div>
      {rows.length < total && (
        <Note tone="warn">{t('scatter.of', { shown: number(rows.length), total: number(total) })}</Note>
      )}
      <ScatterChart
        label={label}
        x={x}
        y={y}
        colour={colour === '' ? null : colour}
        points={points}
        height={420}
      />
      {points.length < rows.length && (
        <Small>{t('scatter.missing', { shown: number(rows.length - points.length) })}</Small>
      )}
    </Card>
  )
}
