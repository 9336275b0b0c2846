/** The sources of a schedule, their events, and what the schedule still waits for. */
import type { ScheduleEventView, ScheduleView } from '@celeriac/contracts/http'
import { Link } from '@tanstack/react-router'
import { StepForward } from 'lucide-react'
import { useTranslation } from 'react-i18next'
import { api } from '../../api/client.ts'
import { ActButton } from '../../ui/act-button.tsx'
import { useFormats, When } from '../../ui/format.tsx'
import { useNow } from '../../ui/now.ts'
import { Card, Facts, Row, Stack } from '../../ui/page.tsx'
import { State } from '../../ui/state.tsx'
import { Table } from '../../ui/table.tsx'
import { RunLink } from '../run/operator-wait.tsx'
import { coveringDagsOf, sourcesOf, textOf, whenText } from './schedule-times.ts'

function Source({ source }: { readonly source: ScheduleEventView['source'] }) {
  const { t } = useTranslation('schedules')
  const [dag = '', dataset = '', model = ''] = ['dag', 'dataset', 'drift'].map((kind) => textOf(source[kind]))
  if (dag !== '')
    return (
      <Link to="/dags/$dag/runs" params={{ dag }}>
        {t('sources.dag', { name: dag })}
      </Link>
    )
  return dataset !== '' ? (
    <Link to="/datasets/$dataset" params={{ dataset }}>
      {t('sources.dataset', { name: dataset })}
    </Link>
  ) : (
    <Link to="/models/$model" params={{ model }}>
      {t('sources.drift', { name: model })}
    </Link>
  )
}

function EventFacts({ event }: { readonly event: ScheduleEventView }) {
  const { t } = useTranslation('schedules')
  const { number } = useFormats()
  const { at, run_id: run, due_date: date, model_version: version, psi } = event
  return (
    <>
      <When at={at} />
      {date !== undefined && ` · ${t('forDate', { date })}`}
      {version !== undefined && ` · v${version}`}
      {psi !== undefined && ` · PSI ${number(psi, 2)}`}
      {run !== undefined && (
        <>
          {' · '}
          <RunLink run={run} />
        </>
      )}
    </>
  )
}

/** The events that caused a firing. */
export const Causes = ({ causes }: { readonly causes: readonly ScheduleEventView[] }) =>
  causes.map((event, at) => (
    <p key={at}>
      <Source source={event.source} />: <EventFacts event={event} />
    </p>
  ))

/** When a schedule fires: its times or its sources. */
export function ScheduleWhen({ when }: Pick<ScheduleView, 'when'>) {
  const { t } = useTranslation('schedules')
  return (
    sourcesOf(when)?.map((source, at) => (
      <p key={at}>
        <Source source={source} />
      </p>
    )) ?? (
      <>
        <span>{whenText(when)}</span>
        {when['after'] === 'previous' && <p className="hint">{t('afterPrevious')}</p>}
        {coveringDagsOf(when).map(({ dag }, at) => (
          <p key={at} className="hint">
            {t('coverage.after', { name: textOf(dag) })}
          </p>
        ))}
      </>
    )
  )
}

/** The next due time, or why there is none. */
export function NextDue({ schedule }: { readonly schedule: ScheduleView }) {
  const { t } = useTranslation('schedules')
  const now = useNow(false)
  const { enabled, next_due_at: due, when, end_at: end, waits_for: waits } = schedule
  if (!enabled) return <span className="muted">{t('disabled')}</span>
  const isListening = sourcesOf(when) !== null && (end === null || Date.parse(end) > now)
  return (
    <>
      <When at={due} otherwise={t(isListening ? 'onEvents' : 'ended')} />
      {(waits?.previous?.held ?? 0) > 0 && <p className="hint">{t('isHeld')}</p>}
      {waits?.held_since !== undefined && <p className="hint">{t('coverage.isHeld')}</p>}
    </>
  )
}

export function WaitsFor({ schedule }: { readonly schedule: ScheduleView }) {
  const { t } = useTranslation('schedules')
  const { name, when, waits_for: waits } = schedule
  const { previous, due_date: date } = waits ?? {}
  const sources = waits?.sources ?? sourcesOf(when)?.map((source) => ({ source, news: null }))
  if (sources === undefined && previous === undefined) return null
  return (
    <Card title={t('waitsFor', { name })}>
      <Stack>
        {date !== undefined && <p>{t('dueDate', { date })}</p>}
        {sources !== undefined && (
          <Table
            label={t('source')}
            rows={sources}
            columns={[
              { title: t('source'), cell: ({ source }) => <Source source={source} /> },
              {
                title: t('event'),
                cell: ({ news }) => (news === null ? t('noEvent') : <EventFacts event={news} />),
              },
            ]}
          />
        )}
        {previous !== undefined && (
          <>
            <Facts
              facts={[
                [t('previous.due'), <When key="due" at={previous.due_at} />],
                [
                  t('previous.run'),
                  previous.run_id === null || previous.state === null ? (
                    t('previous.noRun')
                  ) : (
                    <span key="run">
                      <RunLink run={previous.run_id} /> <State state={previous.state} />
                    </span>
                  ),
                ],
                [t('previous.held'), previous.held],
              ]}
            />
            <Row>
              <ActButton
                icon={StepForward}
                label={t('previous.release')}
                title={t('previous.releaseName', { name })}
                meaning={t('previous.releaseMeaning')}
                act={() => api.releaseSchedule(name)}
                changes="schedules"
              />
            </Row>
          </>
        )}
      </Stack>
    </Card>
  )
}
