import type { ModelView } from '@celeriac/contracts/http'
import { useTranslation } from 'react-i18next'
import { Measures } from '../../report/measure-list.tsx'
import { isKnownMeasure } from '../../report/measures.ts'
import { ImportantColumns } from '../../report/ranking.tsx'
import { ReportCharts } from '../../report/report-chart.tsx'
import { useReports } from '../../report/use-reports.ts'
import { Note } from '../../ui/fault.tsx'
import { Stack } from '../../ui/page.tsx'

export function Quality({ model }: { readonly model: ModelView }) {
  const { t } = useTranslation('models')
  const charts = useReports(model.run_id, model.operator_id)
  if ('imported' in model.deployment) return <p>{t('origin.imported')}</p>
  return (
    <Stack>
      {!Object.keys(model.metrics).some(isKnownMeasure) && <Note>{t('notEvaluated')}</Note>}
      <Measures positive={model.deployment['positive_label']} metrics={model.metrics} />
      <ImportantColumns columns={model.important_columns} />
      <ReportCharts
        charts={charts.filter(({ name }) => name !== 'importances' || model.important_columns === undefined)}
      />
    </Stack>
  )
}
