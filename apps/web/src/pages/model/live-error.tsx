import type { ModelDayView } from '@celeriac/contracts/http'
import { useMemo } from 'react'
import { useTranslation } from 'react-i18next'
import { requests } from '../../api/client.ts'
import { useRead } from '../../api/queries.ts'
import { Tag } from '../../ui/tag.tsx'
import { Chart } from '../../ui/chart.tsx'
import { useFormats } from '../../ui/format.tsx'
import { Loaded } from '../../ui/loaded.tsx'
import { Card, Stack } from '../../ui/page.tsx'
import { Table } from '../../ui/table.tsx'
import { PredictionLog } from './prediction-log.tsx'

/** Shows each version's error by day beside its held-out error. */
export function LiveError({ name }: { readonly name: string }) {
  const { t } = useTranslation('models')
  const log = useRead(requests.getPredictionLog(name))
  const measured = useRead(requests.listModelDays(name), { everyMs: 30_000 })
  return (
    <Stack>
      <Loaded from={measured}>
        {({ days }) => (
          <Stack>
            {days.length === 0 && <p>{t('live.none')}</p>}
            {[...new Set(days.map(({ version }) => version))].map((version) => (
              <VersionDays key={version} version={version} all={days} />
            ))}
          </Stack>
        )}
      </Loaded>
      <Loaded from={log}>{(loaded) => <PredictionLog log={loaded} />}</Loaded>
    </Stack>
  )
}

function VersionDays({ version, all }: { readonly version: number; readonly all: readonly ModelDayView[] }) {
  const { t } = useTranslation('models')
  const { number, percent } = useFormats()
  const days = useMemo(() => all.filter((day) => day.version === version), [all, version])
  const option = useMemo(() => {
    const rising = days.toReversed()
    return {
      tooltip: { renderMode: 'richText', confine: true, trigger: 'axis' },
      legend: { top: 0 },
      grid: { left: 8, right: 14, top: 34, bottom: 8, containLabel: true },
      xAxis: { type: 'category', data: rising.map(({ day }) => day) },
      yAxis: { type: 'value' },
      series: [
        { type: 'line', name: t('live.title'), data: rising.map(({ error }) => error) },
        {
          type: 'line',
          name: t('live.heldOut'),
          data: rising.map((day) => day.held_out),
          lineStyle: { type: 'dashed' },
          connectNulls: true,
          showSymbol: false,
        },
      ],
    }
  }, [days, t])
  const show = (value: number | null): string => (value === null ? '–' : number(value))
  const label = t('live.label', { version })
  return (
    <Card title={t('version', { version })}>
      {days.length > 1 && <Chart label={label} option={option} height={220} />}
      <Table
        label={label}
        rows={days}
        keyOf={({ day }) => day}
        columns={[
          { title: t('live.day'), cell: ({ day }) => day },
          { title: t('live.predictions'), cell: ({ predictions }) => number(predictions), align: 'end' },
          {
            title: t('live.labels'),
            cell: ({ labels, predictions }) => `${number(labels)} (${percent(labels / predictions)})`,
            align: 'end',
          },
          { title: t('live.loss'), cell: ({ loss }) => loss ?? '–' },
          { title: t('live.title'), cell: ({ error }) => show(error), align: 'end' },
          { title: t('live.heldOut'), cell: (day) => show(day.held_out), align: 'end' },
          {
            title: t('live.verdict'),
            cell: ({ worse }) =>
              worse === null ? (
                '–'
              ) : (
                <Tag tone={worse ? 'bad' : 'good'}>{t(worse ? 'live.worse' : 'live.notWorse')}</Tag>
              ),
          },
        ]}
      />
    </Card>
  )
}
