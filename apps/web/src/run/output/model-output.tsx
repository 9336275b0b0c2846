import { useTranslation } from 'react-i18next'
import { useAlgorithmName, useAlgorithms } from '../../api/algorithms.ts'
import { useFormats } from '../../ui/format.tsx'
import { Facts, Stack } from '../../ui/page.tsx'
import { Table } from '../../ui/table.tsx'
import { Measures } from '../../report/measure-list.tsx'
import { ReportCharts } from '../../report/report-chart.tsx'
import type { Sidecar } from '../../report/sidecar.ts'

/** A fitted model: what made it, from what, and what it takes. */
export function ModelOutput({ sidecar }: { readonly sidecar: Sidecar }) {
  const { t } = useTranslation('runs')
  const { number, bytes } = useFormats()
  const algorithms = useAlgorithms()
  const nameOf = useAlgorithmName()
  const { algorithm = '', library = '', library_version: version = '', features = [], target } = sidecar
  const manifest = algorithms.get(algorithm)
  return (
    <Stack>
      <Facts
        facts={[
          [t('model.algorithm'), manifest === undefined ? algorithm : nameOf(manifest)],
          [t('model.target'), target ?? '–'],
          [
            t('model.fittedOn'),
            sidecar.rows === undefined ? '–' : t('model.rows', { rows: number(sidecar.rows) }),
          ],
          [t('model.library'), `${library} ${version}`],
          [t('output.size'), sidecar.bytes === undefined ? '–' : bytes(sidecar.bytes)],
        ]}
      />
      {sidecar.metrics !== undefined && <Measures positive={sidecar.positive} metrics={sidecar.metrics} />}
      <ReportCharts charts={sidecar.charts ?? []} />
      <h3>{t('model.signature', { count: features.length })}</h3>
      <Table
        label={t('model.signature', { count: features.length })}
        rows={features}
        keyOf={({ name }) => name}
        columns={[
          { title: t('column.name'), cell: ({ name }) => name },
          { title: t('output.type'), cell: ({ dtype }) => dtype },
        ]}
      />
    </Stack>
  )
}
