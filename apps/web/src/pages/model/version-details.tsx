import type { ModelView } from '@celeriac/contracts/http'
import { useTranslation } from 'react-i18next'
import { useSearchState } from '../../app/search.ts'
import { Measures } from '../../report/measure-list.tsx'
import { isKnownMeasure } from '../../report/measures.ts'
import { ImportantColumns } from '../../report/ranking.tsx'
import { ReportCharts } from '../../report/report-chart.tsx'
import { useReports } from '../../report/use-reports.ts'
import { Note } from '../../ui/fault.tsx'
import { Card, Row, Stack } from '../../ui/page.tsx'
import { Tabs } from '../../ui/tabs.tsx'
import { Drift } from './drift.tsx'
import { Origin } from './origin.tsx'
import { ServingFindings } from './serving-findings.tsx'
import { VersionActions } from './version-actions.tsx'
import { VersionLog } from './version-log.tsx'

export function VersionDetails({ model }: { readonly model: ModelView }) {
  const { t } = useTranslation('models')
  const [view, setView] = useSearchState<'quality' | 'drift' | 'origin' | 'log'>('view', 'quality')
  return (
    <Card title={t('version', model)}>
      <ServingFindings model={model} />
      <Row>
        <VersionActions key={model.version} model={model} />
      </Row>
      <Tabs
        label={t('version', model)}
        value={view}
        onChange={setView}
        tabs={[
          { id: 'quality', title: t('measures'), content: () => <Quality model={model} /> },
          { id: 'drift', title: t('drift.title'), content: () => <Drift model={model} /> },
          { id: 'origin', title: t('origin.title'), content: () => <Origin model={model} /> },
          { id: 'log', title: t('versionLog.title'), content: () => <VersionLog model={model} /> },
        ]}
      />
    </Card>
  )
}

function Quality({ model }: { readonly model: ModelView }) {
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
