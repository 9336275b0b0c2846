import type { TaskView } from '@celeriac/contracts/http'
import { Sparkles } from 'lucide-react'
import { useTranslation } from 'react-i18next'
import { LinkButton } from '../../learn/link-button.tsx'
import { Measures } from '../../report/measure-list.tsx'
import { ReportCharts } from '../../report/report-chart.tsx'
import { useReports } from '../../learn/use-reports.ts'
import { Warnings } from '../../run/warnings.tsx'
import { Card, Row } from '../../ui/page.tsx'

/** How good it became, and the way to ask it. */
export function Trained({ task: { run_id: run, result } }: { readonly task: TaskView }) {
  const { t } = useTranslation('models')
  const charts = useReports(run)
  const model = result?.model ?? null
  return (
    <>
      <Card title={t('measures')}>
        <Warnings warnings={result?.warnings} />
        <Measures positive={result?.positive_label} metrics={result?.metrics ?? {}} />
        {model !== null && (
          <Row>
            <LinkButton
              to="/predict"
              search={{ model: model.name, version: String(model.version) }}
              icon={Sparkles}
              look="main"
            >
              {t('train.ask')}
            </LinkButton>
            <LinkButton
              to="/models/$model"
              params={{ model: model.name }}
              search={{ version: String(model.version) }}
            >
              {t('train.toModel', model)}
            </LinkButton>
          </Row>
        )}
      </Card>
      {charts.length > 0 && (
        <Card>
          <ReportCharts charts={charts} />
        </Card>
      )}
    </>
  )
}
