import type { IrisView } from '@celeriac/contracts/http'
import { useMemo } from 'react'
import { useTranslation } from 'react-i18next'
import type { Point } from '../../report/chart-options.ts'
import { Histogram, ScatterChart } from '../../report/charts.tsx'
import { histogramOf } from '../../datasets/histogram.ts'
import { measures, pairs, type Flower, type Measure } from '../../models/iris.ts'
import { Card, Grid, Stack } from '../../ui/page.tsx'
import styles from './iris.module.css'

export function ExploreFlowers({ rows }: { readonly rows: readonly IrisView[] }) {
  return (
    <Stack>
      <div className={styles['four']}>
        {measures.map((name) => (
          <FlowerHistogram key={name} rows={rows} name={name} />
        ))}
      </div>
      <FlowerScatters rows={rows} colour="category" />
    </Stack>
  )
}

function FlowerHistogram({ rows, name }: { readonly rows: readonly IrisView[]; readonly name: Measure }) {
  const { t } = useTranslation('iris')
  const bins = useMemo(() => histogramOf(rows.map((row) => row[name])), [rows, name])
  return (
    <Card title={t(name)}>
      <Histogram label={t('histogram', { name: t(name) })} bins={bins} height={190} />
    </Card>
  )
}

type Coloured = Flower & Readonly<Partial<Record<'category' | 'cluster', string | number>>>

export interface FlowerScattersProps {
  readonly rows: readonly Coloured[]
  readonly colour: 'category' | 'cluster'
}

/** Sepals and petals, length by width. */
export function FlowerScatters({ rows, colour }: FlowerScattersProps) {
  return (
    <Grid>
      {pairs.map(([x, y]) => (
        <FlowerScatter key={x} rows={rows} colour={colour} x={x} y={y} />
      ))}
    </Grid>
  )
}

interface FlowerScatterProps extends FlowerScattersProps {
  readonly x: (typeof pairs)[number][0]
  readonly y: (typeof pairs)[number][1]
}

function FlowerScatter({ rows, colour, x, y }: FlowerScatterProps) {
  const { t } = useTranslation('iris')
  const points = useMemo(
    () =>
      rows.map((row): Point => [
        row[x],
        row[y],
        colour === 'cluster' ? `${row.cluster}` : (row.category ?? ''),
      ]),
    [rows, colour, x, y],
  )
  const title = t('scatter', { x: t(x), y: t(y) })
  return (
    <Card title={title}>
      <ScatterChart label={title} x={t(x)} y={t(y)} colour={t(colour)} points={points} />
    </Card>
  )
}
