import type { ExperimentView } from '@celeriac/contracts/http'
import { Link } from '@tanstack/react-router'
import { Star, Tags } from 'lucide-react'
import { useState, type ReactNode } from 'react'
import { useTranslation } from 'react-i18next'
import { useWhyNot } from '../../api/session.ts'
import { Tag } from '../../ui/tag.tsx'
import { AnnotationsDialog } from '../../run/annotations/annotations-dialog.tsx'
import { TagLinks } from '../../run/annotations/tag-links.tsx'
import { RunMarks } from '../../run/run-marks.tsx'
import { runKeyOf } from '../../run/run-selection.ts'
import { PositiveLabel } from '../../report/positive-label.tsx'
import { IconButton } from '../../ui/button.tsx'
import { Took, useFormats, When } from '../../ui/format.tsx'
import { State } from '../../ui/state.tsx'
import { Table, type Column, type Selection, type Sort } from '../../ui/table.tsx'
import {
  findBest,
  hasFourDecimals,
  isDoubtful,
  readCell,
  readLabel,
  type ValueColumn,
} from './experiment-rows.ts'
import styles from './experiments.module.css'
import { labelVersion } from '../../run/version-label.ts'

export interface ExperimentTableProps {
  /** All that match. The best values are found among them, although only some are drawn. */
  readonly runs: readonly ExperimentView[]
  readonly drawn: readonly ExperimentView[]
  /** No value is marked as best while runs are missing. */
  readonly isComplete: boolean
  readonly columns: readonly ValueColumn[]
  readonly empty: string
  readonly sort: Sort
  readonly onSort: (sort: Sort) => void
  readonly selection: Omit<Selection<ExperimentView>, 'nameOf'>
}

export function ExperimentTable({
  runs,
  drawn,
  isComplete,
  columns,
  selection,
  ...rest
}: ExperimentTableProps) {
  const { t } = useTranslation(['experiments', 'runs', 'common'])
  const { instant, number } = useFormats()
  const whyNot = useWhyNot('editor')
  const [edited, setEdited] = useState<string | null>(null)
  const nameOf = (run: ExperimentView): string => `${run.dag_name}, ${instant(run.created_at)}`
  const valueColumn = (column: ValueColumn): Column<ExperimentView> => {
    const labels = new Set(isComplete ? drawn.map((run) => readLabel(run, column)) : [])
    const bests = new Map([...labels].map((label) => [label, findBest(runs, column, label)]))
    const formatMetric = (value: number): string =>
      hasFourDecimals(column, value) ? value.toFixed(4) : number(value)
    return {
      title: (
        <span className={styles['heading']} data-kind={column.kind} title={column.id}>
          <small>{column.operator ?? t(`kind.${column.kind}`)}</small> {column.name}
        </span>
      ),
      sortKey: column.id,
      ...(column.kind === 'metrics' && { align: 'end' }),
      cell(run) {
        const cell = readCell(run, column)
        if (cell === undefined) return <span className="muted">–</span>
        const label = readLabel(run, column)
        const isMetric = column.kind === 'metrics' && typeof cell === 'number'
        const isBest = isMetric && !isDoubtful(run, column) && bests.get(label)?.has(cell) === true
        return (
          <span className={styles[column.kind]} data-best={isBest || undefined} title={String(cell)}>
            {isBest && <Star size={12} role="img" aria-label={t('best')} />}
            {isMetric ? formatMetric(cell) : String(cell)}
            <PositiveLabel label={label} />
          </span>
        )
      },
    }
  }
  const editButton = (run: ExperimentView): ReactNode => (
    <IconButton
      icon={Tags}
      label={t('edit', { name: nameOf(run) })}
      whyNot={whyNot}
      onPress={() => setEdited(run.id)}
    />
  )
  const model: Column<ExperimentView> = {
    title: t('column.model'),
    sortKey: 'model',
    cell: (run) => <Models run={run} />,
  }
  return (
    <div className={styles['table']}>
      <Table<ExperimentView>
        {...rest}
        label={t('title')}
        rows={drawn}
        keyOf={runKeyOf}
        selection={{ ...selection, nameOf }}
        columns={[
          {
            title: t('runs:column.run'),
            sortKey: 'run',
            cell: (run) => <RunCell run={run} editButton={editButton(run)} />,
          },
          ...columns.map(valueColumn),
          ...(runs.some(({ models }) => models.length > 0) ? [model] : []),
          {
            title: t('common:column.created'),
            sortKey: 'created',
            cell: ({ created_at: at }) => <When at={at} />,
          },
          {
            title: t('common:column.took'),
            sortKey: 'took',
            align: 'end',
            cell: ({ started_at: from, finished_at: to }) => <Took from={from} to={to} />,
          },
        ]}
      />
      {edited !== null && <AnnotationsDialog runId={edited} onClose={() => setEdited(null)} />}
    </div>
  )
}

interface RunCellProps {
  readonly run: ExperimentView
  readonly editButton: ReactNode
}

function RunCell({ run, editButton }: RunCellProps) {
  const { t } = useTranslation('models')
  return (
    <>
      <div className={styles['run']}>
        <State state={run.state} isShort />
        <Link to="/runs/$run" params={{ run: run.id }} title={`${run.dag_name}\n${run.id}`}>
          {run.dag_name}
        </Link>
        <small>{labelVersion(run.dag_version)}</small>
        <RunMarks run={run} />
        {run.doubts !== undefined && <Tag tone="wait">{t('doubt.mark')}</Tag>}
        {editButton}
      </div>
      {(run.tags !== undefined || run.note !== null) && (
        <div className={styles['notes']}>
          <TagLinks tags={run.tags} />
          {run.note !== null && <p title={run.note}>{run.note}</p>}
        </div>
      )}
    </>
  )
}

const mostModels = 3

function Models({ run: { models } }: { readonly run: ExperimentView }) {
  return (
    <div className={styles['models']}>
      {models.slice(0, mostModels).map(({ name, version }) => (
        <Link
          key={`${name}/${version}`}
          to="/models/$model"
          params={{ model: name }}
          search={{ version: String(version) }}
        >
          {name} v{version}
        </Link>
      ))}
      {models.length > mostModels && <small>+{models.length - mostModels}</small>}
    </div>
  )
}
