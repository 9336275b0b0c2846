import type { GridRunView } from '@celeriac/contracts/http'
import { Link } from '@tanstack/react-router'
import { useTranslation } from 'react-i18next'
import { useGridWords } from '../dag/grid-words.ts'
import { StateSquare } from '../dag/state-square.tsx'
import styles from './dags.module.css'

/** The latest runs of a DAG, the earliest on the left. Only the latest is a stop for Tab: the grid has the others. */
export function RecentRuns({ runs }: { readonly runs: readonly GridRunView[] }) {
  const { t } = useTranslation('dags')
  const { describeRun } = useGridWords()
  if (runs.length === 0) return <span className="muted">{t('neverRan')}</span>
  const longestMs = Math.max(1, ...runs.map((run) => run.duration_ms ?? 0))
  return (
    <span className={styles['strip']}>
      {runs.toReversed().map((run) => (
        <Link
          key={run.id}
          to="/runs/$run"
          params={{ run: run.id }}
          aria-label={describeRun(run)}
          title={describeRun(run)}
          tabIndex={run === runs[0] ? 0 : -1}
        >
          <StateSquare
            state={run.state}
            isSuperseded={run.superseded_by !== undefined}
            kind={run.is_partial && 'partial'}
            share={(run.duration_ms ?? 0) / longestMs}
          />
        </Link>
      ))}
    </span>
  )
}
