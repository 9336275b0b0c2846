import type { ScheduleView } from '@celeriac/contracts/http'
import { CalendarPlus, StepForward } from 'lucide-react'
import { useTranslation } from 'react-i18next'
import { api, requests } from '../../api/client.ts'
import { useRead } from '../../api/queries.ts'
import { ActButton } from '../../ui/act-button.tsx'
import { Card, Facts, Row, Stack } from '../../ui/page.tsx'
import { RunLink } from '../run/operator-wait.tsx'
import { Intervals } from './missing-intervals.tsx'

type Coverage = NonNullable<NonNullable<ScheduleView['waits_for']>['coverage']>[number]

/** The intervals of other DAGs that a schedule waits for. Lists of schedules do not have them. */
export function MissingSources({
  name,
  canRelease,
}: {
  readonly name: string
  readonly canRelease: boolean
}) {
  const { t } = useTranslation('schedules')
  const coverage = useRead(requests.getSchedule(name), { everyMs: 5_000 }).data?.waits_for?.coverage
  if (coverage === undefined) return null
  return (
    <Card title={t('coverage.title')}>
      <Stack>
        {coverage.map((source, at) => (
          <SourceCoverage key={at} {...source} />
        ))}
        {canRelease && coverage.some(({ missing }) => missing.length > 0) && (
          <Row>
            <ActButton
              icon={StepForward}
              label={t('previous.release')}
              title={t('previous.releaseName', { name })}
              meaning={t('coverage.releaseMeaning')}
              act={() => api.releaseSchedule(name)}
              changes="schedules"
            />
          </Row>
        )}
      </Stack>
    </Card>
  )
}

const fill = ({ dag, ...body }: NonNullable<Coverage['backfill']>) => api.backfillDag(dag, body)

function SourceCoverage({ dag: name, held, run_id: run, backfill, ...times }: Coverage) {
  const { t } = useTranslation('schedules')
  return (
    <>
      <Facts
        facts={[
          [t('source'), name],
          [t('previous.held'), held],
          ...(['missing', 'expected'] as const)
            .filter((kind) => times[kind].length > 0)
            .map(
              (kind) => [t(`coverage.${kind}`), <Intervals key={kind} intervals={times[kind]} />] as const,
            ),
          ...(run === undefined ? [] : [[t('coverage.run'), <RunLink key="run" run={run} />] as const]),
        ]}
      />
      {backfill !== undefined && (
        <Row>
          <ActButton
            icon={CalendarPlus}
            label={t('coverage.fill', { name })}
            title={t('missing.fillName', { name })}
            meaning={t('coverage.fillMeaning')}
            act={() => fill(backfill)}
            changes="schedules"
          />
        </Row>
      )}
    </>
  )
}
