import type { RunView } from '@celeriac/contracts/http'
import { Link, useParams, useSearch } from '@tanstack/react-router'
import { useMemo, type KeyboardEvent, useEffect, useRef, useState } from 'react'
import { useTranslation } from 'react-i18next'
import { useSearchChange, useSearchState, type Search } from '../../app/search.ts'
import { DagGraph } from '../../graph/dag-graph.tsx'
import { markProblems, noMarks, OperatorMarksContext, type ShownProblem } from '../../graph/operator-marks.ts'
import { OperatorStatesContext } from '../../graph/operator-states.ts'
import { Gantt } from '../../run/gantt/gantt.tsx'
import { useLiveRun, useOperatorStates } from '../../run/live-run.ts'
import { useRunGraph, type RunGraph } from '../../run/run-graph.ts'
import { RunMarks } from '../../run/run-marks.tsx'
import { warningText } from '../../text/server-text.ts'
import { Loaded } from '../../ui/loaded.tsx'
import { Page } from '../../ui/page.tsx'
import { State } from '../../ui/state.tsx'
import { Tabs, type TabsProps } from '../../ui/tabs.tsx'
import { countStates, findOutcome, isFinalRun } from '../../run/run-changes.ts'
import { ChosenOperator, findOwner } from './chosen-operator.tsx'
import { ExplainTab } from './explain-tab.tsx'
import { type ChooseProps, ListTab } from './list-tab.tsx'
import { RunActions } from './run-actions.tsx'
import { RunFacts } from './run-facts.tsx'
import styles from './run.module.css'
import { ForEditors, Owner, useDagTeam } from '../../app/teams.tsx'

export function RunPage() {
  const { run: id } = useParams({ from: '/runs/$run' })
  const run = useLiveRun(id)
  // What was read before is of another run while this one is on its way.
  const shown = run.data?.id === id ? run.data : undefined
  return (
    <Loaded from={{ data: shown, error: run.error, refetch: run.refetch }}>
      {(loaded) => <RunView key={id} run={loaded} />}
    </Loaded>
  )
}

type Tab = 'graph' | 'gantt' | 'list' | 'explain'

function RunView({ run }: { readonly run: RunView }) {
  const { t } = useTranslation(['runs', 'common'])
  const graph = useRunGraph(run)
  const team = useDagTeam({ id: run.dag_id, version: run.dag_version })
  const [tab, setTab] = useSearchState<Tab>('tab', 'graph')
  const { operator: asked } = useSearch({ strict: false }) as Search
  const change = useSearchChange()
  // In a narrow window the panel would cover the page.
  const outcome = tab === 'graph' && window.innerWidth >= 900 ? findOutcome(run)?.id : undefined
  const chosen = asked ?? outcome ?? ''
  // An empty operator in the address keeps the outcome closed.
  const choose = (id: string): void =>
    change({ operator: id === '' && !isFinalRun(run.state) ? undefined : id })
  const operator = findOwner(run, chosen)
  const shared = { run, chosen: operator?.id ?? chosen, choose }
  const views = (loaded: RunGraph): TabsProps<Tab>['tabs'] => [
    { id: 'graph', title: t('tab.graph'), content: () => <LiveGraph {...shared} graph={loaded} /> },
    { id: 'gantt', title: t('tab.gantt'), content: () => <Gantt {...shared} titleOf={loaded.titleOf} /> },
    { id: 'list', title: t('tab.list'), content: () => <ListTab {...shared} titleOf={loaded.titleOf} /> },
    { id: 'explain', title: t('tab.explain'), content: () => <ExplainTab run={run} choose={choose} /> },
  ]
  return (
    <Page
      title={run.dag_name}
      team={team}
      beside={
        <>
          <State state={run.state} />
          <Owner team={team} />
          <RunMarks
            run={{
              ...run,
              cached_operators: run.operators.filter(({ reuse }) => reuse?.kind === 'hit').length,
            }}
          />
          <Link
            to="/dags/$dag"
            params={{ dag: run.dag_name }}
            search={{ version: String(run.dag_version) }}
            className={styles['version'] ?? ''}
          >
            {t(run.dag_version < 0 ? 'openDraft' : 'openDag', { version: run.dag_version })}
          </Link>
          <Link to="/dags/$dag/runs" params={{ dag: run.dag_name }} className={styles['version'] ?? ''}>
            {t('allRuns')}
          </Link>
        </>
      }
      actions={
        <ForEditors>
          <RunActions run={run} />
        </ForEditors>
      }
      isFull
    >
      <Announcer run={run} />
      <div className={styles['split']} data-tab={tab}>
        <RunFacts run={run} choose={choose} />
        <Loaded from={graph}>
          {(loaded) => (
            <Tabs label={t('tab.label')} value={tab} onChange={setTab} tabs={views(loaded)} isFull />
          )}
        </Loaded>
        {operator !== undefined && graph.data !== undefined && (
          <ChosenOperator
            key={operator.id}
            run={run}
            operator={operator}
            graph={graph.data}
            chosen={chosen}
            choose={choose}
          />
        )}
      </div>
    </Page>
  )
}

function LiveGraph({
  run,
  graph,
  chosen,
  choose,
}: ChooseProps & { readonly run: RunView; readonly graph: RunGraph }) {
  const { t } = useTranslation(['runs', 'common'])
  const states = useOperatorStates(run)
  // As a text, the warnings stay the same while only states change, and so no other operator is drawn again.
  const warnings = JSON.stringify(
    run.operators.flatMap(({ id, warnings: own = [] }) =>
      own.map((each): ShownProblem => ({
        operator_id: id,
        severity: 'warning',
        text: warningText(each, graph.titleOf),
      })),
    ),
  )
  const marks = useMemo(
    () => ({
      ...noMarks,
      describe: graph.titleOf,
      problems: markProblems(JSON.parse(warnings) as ShownProblem[]),
    }),
    [graph, warnings],
  )
  /** Operators can be reached by Tab; these keys open the one that has the focus. */
  const onKey = (event: KeyboardEvent): void => {
    const node = (event.target as HTMLElement).closest<HTMLElement>('.react-flow__node')
    if (node === null || !['Enter', ' '].includes(event.key)) return
    event.preventDefault()
    choose(node.dataset['id'] ?? '')
  }
  if (!graph.isPlaced)
    return (
      <p role="status" className={styles['scroll']}>
        {t('common:loading')}
      </p>
    )
  return (
    <OperatorStatesContext value={states}>
      <OperatorMarksContext value={marks}>
        <div className={styles['graph']} onKeyDown={onKey}>
          <DagGraph
            label={run.dag_name}
            operators={graph.operators}
            edges={graph.edges}
            notes={graph.notes}
            selected={chosen === '' ? nothing : new Set([chosen])}
            onSelect={(ids) => choose([...ids].find((id) => id !== chosen) ?? [...ids][0] ?? '')}
          />
        </div>
      </OperatorMarksContext>
    </OperatorStatesContext>
  )
}
const nothing: ReadonlySet<string> = new Set()

const everyMs = 5_000

/** Tells screen readers how the run stands, when that has changed, every five seconds at most. */
function Announcer({ run }: { readonly run: RunView }) {
  const { t } = useTranslation()
  const counts = Object.entries(countStates(run.operators))
    .map(([state, count]) => `${count} ${t(`state.${state as RunView['operators'][number]['state']}`)}`)
    .join(', ')
  const text = `${run.dag_name} ${t(`state.${run.state}`)}: ${counts}`
  const latest = useRef(text)
  const [said, setSaid] = useState('')
  useEffect(() => {
    latest.current = text
  }, [text])
  useEffect(() => {
    const timer = setInterval(() => setSaid(latest.current), everyMs)
    return () => clearInterval(timer)
  }, [])
  return (
    <div aria-live="polite" className="unseen">
      {said}
    </div>
  )
}
