import type { TaskView } from '@celeriac/contracts/http'
import { Sparkles } from 'lucide-react'
import { useTranslation } from 'react-i18next'
import { requests } from '../../api/client.ts'
import { useRead } from '../../api/queries.ts'
import { LinkButton } from '../../ui/link-button.tsx'
import { ConsentButton } from '../../models/consent-button.tsx'
import { isHeldForDoubt } from '../../models/model-lines.ts'
import { Measures } from '../../report/measure-list.tsx'
import { ImportantColumns, Ranking } from '../../report/ranking.tsx'
import { ReportCharts } from '../../report/report-chart.tsx'
import { useReports } from '../../report/use-reports.ts'
import { Warnings } from '../../run/warnings.tsx'
import { Button } from '../../ui/button.tsx'
import { Note } from '../../ui/fault.tsx'
import { Card, Row } from '../../ui/page.tsx'

interface TrainedProps {
  readonly task: TaskView
  readonly onLeaveOut: (columns: readonly string[]) => void
}

/** How good it became, and the way to ask it. */
export function Trained({ task: { run_id: run, result }, onLeaveOut }: TrainedProps) {
  const { t } = useTranslation('models')
  const model = result?.model ?? null
  const { data: version } = useRead(requests.getModelVersion(model?.name ?? '', model?.version ?? 0), {
    isOff: model === null,
  })
  const { data: route } = useRead(requests.getModelRoute(model?.name ?? ''), { isOff: model === null })
  const important =
    result?.ranking?.important_columns ?? (model === null ? undefined : version?.important_columns)
  const charts = useReports(run).filter(
    ({ name }) => name !== 'ranking' && (name !== 'importances' || important === undefined),
  )
  const leaking = (result?.warnings ?? []).flatMap(({ code, columns = [] }) =>
    code === 'leaking_feature' ? columns : [],
  )
  return (
    <>
      <Card title={t('measures')}>
        <Warnings warnings={result?.warnings} />
        {leaking.length > 0 && (
          <Row>
            <Button onPress={() => onLeaveOut(leaking)}>
              {t('train.leaveOut', { count: leaking.length, column: leaking[0] })}
            </Button>
          </Row>
        )}
        {model !== null && version !== undefined && isHeldForDoubt(version) && (
          <Note tone="warn">{t('doubt.held', model)}</Note>
        )}
        {route?.primary && <p>{t('serves', route.primary)}</p>}
        {model !== null && (
          <Row>
            <ConsentButton {...model} />
          </Row>
        )}
        <Measures positive={result?.positive_label} metrics={result?.metrics ?? {}} />
        {result?.checked !== undefined && <p className="hint">{result.checked}</p>}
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
      {result?.ranking !== undefined && (
        <Card title={t('ranking.title')}>
          <Ranking ranking={result.ranking} />
        </Card>
      )}
      {(charts.length > 0 || important !== undefined) && (
        <Card>
          <ImportantColumns columns={important} />
          <ReportCharts charts={charts} />
        </Card>
      )}
    </>
  )
}
