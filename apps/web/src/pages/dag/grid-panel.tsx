import type { OperatorTaskView, RunView } from '@celeriac/contracts/http'
import { useQuery } from '@tanstack/react-query'
import { Link } from '@tanstack/react-router'
import { ExternalLink, X } from 'lucide-react'
import { useTranslation } from 'react-i18next'
import { requests } from '../../api/client.ts'
import { readQuery } from '../../api/queries.ts'
import { BulkActions } from '../../bulk/bulk-actions.tsx'
import { LinkButton } from '../../ui/link-button.tsx'
import { Tag } from '../../ui/tag.tsx'
import { RunAgainButton } from '../../run/again/run-again-button.tsx'
import { Failure } from '../../run/failure.tsx'
import { LogView } from '../../run/log/log-view.tsx'
import { valuesText } from '../../run/parameters.ts'
import { isFinalRun, needsWorker } from '../../run/run-changes.ts'
import { spellValues } from '../../run/start/run-values.ts'
import { Button, IconButton } from '../../ui/button.tsx'
import { Note } from '../../ui/fault.tsx'
import { Took, useFormats, When } from '../../ui/format.tsx'
import { Loaded } from '../../ui/loaded.tsx'
import { Facts, Row } from '../../ui/page.tsx'
import { State, type AnyState } from '../../ui/state.tsx'
import { OperatorWait } from '../run/operator-wait.tsx'
import styles from './dag.module.css'
import type { GridModel, GridRun } from './grid-model.ts'
import { useGridWords } from './grid-words.ts'
import type { GridPlace } from './run-grid.tsx'
import { labelVersion } from '../../run/version-label.ts'

interface GridPanelProps {
  readonly grid: GridModel
  readonly place: GridPlace
  readonly onOpen: (place: GridPlace | null) => void
}

/** The run or the cell that is open beside the grid. A link may name a run that the grid has not loaded. */
export function GridPanel({ grid, place, onOpen }: GridPanelProps) {
  const { t } = useTranslation(['dags', 'common'])
  const { timeOf, marksOf } = useGridWords()
  const { operator } = place
  const run = grid.runs.find(({ id }) => id === place.run)
  const state = operator === '' ? run?.state : run && grid.cellOf(run, operator)?.state
  const close = (): void => {
    onOpen(null)
    document.querySelector<HTMLElement>('[role=grid]')?.focus()
  }
  return (
    <aside className={styles['panel']} aria-label={t('panel.label')}>
      <header>
        <div className="fill">
          <h2 className="ellipsis">{operator || t('grid.run')}</h2>
          {run !== undefined && (
            <span className="hint">{`${timeOf(run)} · ${labelVersion(run.dag_version)}`}</span>
          )}
        </div>
        {state !== undefined && <State state={state} />}
        <IconButton icon={X} label={t('common:action.close')} onPress={close} />
      </header>
      <Row>
        <LinkButton
          to="/runs/$run"
          params={{ run: place.run }}
          search={{ operator: (state && operator) || undefined }}
          icon={ExternalLink}
        >
          {t('panel.openRun')}
        </LinkButton>
        {run !== undefined && operator === '' && !isFinalRun(run.state) ? (
          <BulkActions runs={[run]} only="cancel" />
        ) : (
          state !== undefined && <RunAgainButton runId={place.run} operator={operator || undefined} />
        )}
        {run !== undefined && marksOf(run).map((mark) => <Tag key={mark}>{mark}</Tag>)}
      </Row>
      <RunValues key={place.run} id={place.run} />
      {run?.superseded_by !== undefined && (
        <Note>
          {t('panel.superseded')}{' '}
          <Link to="/runs/$run" params={{ run: run.superseded_by }}>
            {t('bulk.otherRun')}
          </Link>
        </Note>
      )}
      {operator === '' ? (
        run === undefined ? (
          <Note>{t('panel.notShown')}</Note>
        ) : (
          <RunDetails {...{ grid, run, onOpen }} />
        )
      ) : run !== undefined && state === undefined ? (
        <Note>{t('marks.absent', { version: run.dag_version })}</Note>
      ) : (
        <CellDetails key={`${place.run} ${operator}`} place={place} state={state} version={run?.version} />
      )}
    </aside>
  )
}

function RunValues({ id }: { readonly id: string }) {
  const { t } = useTranslation('dags')
  // The values of a run never change.
  const { data } = useQuery<RunView>({
    ...readQuery(requests.getRun(id)),
    queryKey: ['run-values', id],
    staleTime: Infinity,
  })
  const text = valuesText(spellValues(data?.context))
  return text !== '' && <Facts facts={[[t('panel.values'), text]]} />
}

const mostFailures = 20

function RunDetails({ grid, run, onOpen }: Omit<GridPanelProps, 'place'> & { readonly run: GridRun }) {
  const { t } = useTranslation(['dags', 'common'])
  const { duration } = useFormats()
  const failed = grid.operators.filter((operator) => grid.cellOf(run, operator)?.state === 'failed')
  return (
    <>
      <Facts
        facts={[
          [t('panel.trigger'), t(`trigger.${run.trigger}`)],
          [t('common:column.created'), <When key="at" at={run.created_at} />],
          [t('common:column.took'), run.duration_ms === null ? '–' : duration(run.duration_ms)],
        ]}
      />
      {failed.length > 0 && <h3>{t('panel.failed', { count: failed.length })}</h3>}
      <Row>
        {failed.slice(0, mostFailures).map((operator) => (
          <Button key={operator} onPress={() => onOpen({ run: run.id, operator })}>
            {operator}
          </Button>
        ))}
        {failed.length > mostFailures && '…'}
      </Row>
    </>
  )
}

interface CellDetailsProps {
  readonly place: GridPlace
  /** As the grid knows them. A change of either reads the operator again. */
  readonly state: AnyState | undefined
  readonly version: number | undefined
}

function CellDetails({ place, state, version }: CellDetailsProps) {
  const { t } = useTranslation(['dags', 'common'])
  const read = readQuery(requests.getOperator(place.run, place.operator))
  const query = useQuery<OperatorTaskView>({
    ...read,
    queryKey: [...read.queryKey, state, version],
    placeholderData: (previous) => previous,
    refetchInterval: ({ state: { data } }) => data?.finished_at === null && 3_000,
  })
  const factsOf = (operator: OperatorTaskView): Parameters<typeof Facts>[0]['facts'] => [
    [t('common:column.started'), <When key="at" at={operator.started_at} />],
    [t('common:column.took'), <Took key="took" from={operator.started_at} to={operator.finished_at} />],
    ...(operator.items === undefined ? [[t('common:column.attempt'), operator.attempt] as const] : []),
    ...Object.entries(operator.items?.counts ?? {}).map(
      ([each, count]) => [t('panel.items', { state: t(`common:state.${each as AnyState}`) }), count] as const,
    ),
  ]
  return (
    <Loaded from={query}>
      {(operator) => {
        const reuse = operator.reuse?.kind
        const isReused = reuse === 'hit' || reuse === 'taken' || reuse === 'left_out'
        return (
          <>
            {operator.error !== null && <Failure error={operator.error} />}
            {isReused && <Note>{t(`marks.${reuse}`)}</Note>}
            {operator.skipped !== null && !isReused && <Note>{operator.skipped}</Note>}
            <OperatorWait run={place.run} operator={operator} />
            <Facts facts={factsOf(operator)} />
            {needsWorker(operator) && operator.attempt > 0 ? (
              <LogView run={place.run} operator={operator} />
            ) : (
              (operator.wait === undefined || operator.items !== undefined) && (
                <p className="muted">{t(operator.items === undefined ? 'panel.noLog' : 'panel.itemLogs')}</p>
              )
            )}
          </>
        )
      }}
    </Loaded>
  )
}
