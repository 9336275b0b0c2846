import type { RunView, ScheduleView } from '@celeriac/contracts/http'
import { isVerdict, listResultTables } from '@celeriac/core'
import { useMutation, useQuery } from '@tanstack/react-query'
import { Link } from '@tanstack/react-router'
import { Download } from 'lucide-react'
import { useTranslation } from 'react-i18next'
import { api, requests, type ApiError } from '../../api/client.ts'
import { keyOf, readQuery, useRead } from '../../api/queries.ts'
import { hasOpenOutputs } from '../../run/run-changes.ts'
import { mostExcelRows } from '../../table/table-source.ts'
import { Button } from '../../ui/button.tsx'
import { Fault } from '../../ui/fault.tsx'
import { When } from '../../ui/format.tsx'
import { saveFile } from '../../ui/link-button.tsx'
import { Card } from '../../ui/page.tsx'
import { State } from '../../ui/state.tsx'
import { Tag } from '../../ui/tag.tsx'
import styles from './home.module.css'
import { findLatestRun, listScheduledDags } from './latest-runs.ts'

const maxTables = 3

export function Results({ schedules }: { readonly schedules: readonly ScheduleView[] }) {
  const { t } = useTranslation('home')
  const dags = listScheduledDags(schedules)
  if (dags.length === 0) return null
  return (
    <Card title={t('results.title')}>
      <ul className={styles['results']} aria-label={t('results.title')}>
        {dags.map((dag) => (
          <Result key={dag} dag={dag} />
        ))}
      </ul>
    </Card>
  )
}

function Result({ dag }: { readonly dag: string }) {
  const { t } = useTranslation('home')
  // The grid orders runs by due time and omits drafts. Its cells are not needed.
  const grid = useRead(requests.getDagGrid(dag, { limit: 10, cells_since: '9000-01-01T00:00:00.000Z' }), {
    everyMs: 10_000,
  })
  const latest = grid.data && !grid.isError ? findLatestRun(grid.data.items, grid.data.schedules) : undefined
  const request = requests.getRun(latest?.id ?? '-')
  const run = useQuery<RunView, ApiError>({
    ...readQuery(request),
    queryKey: [...keyOf(request), latest?.version],
    enabled: latest?.state === 'succeeded',
  })
  const tables = listResultTables(run.data?.operators ?? []).filter(({ operator }) =>
    hasOpenOutputs(operator),
  )
  const isDoubtful = run.data?.operators.some(({ warnings = [] }) =>
    warnings.some(({ code }) => isVerdict(code)),
  )
  return (
    <li>
      {latest?.id === undefined ? (
        <Link to="/dags/$dag/runs" params={{ dag }}>
          {dag}
        </Link>
      ) : (
        <Link to="/runs/$run" params={{ run: latest.id }}>
          {dag}
        </Link>
      )}
      {grid.isSuccess && (
        <span className="hint">
          <When at={latest?.at} otherwise={t('ended.none')} />
        </span>
      )}
      {latest !== undefined && latest.state !== 'succeeded' && <State state={latest.state} />}
      {run.data?.replaced_datasets?.[0] && (
        <Tag tone="warn">{t('results.outdated', run.data.replaced_datasets[0])}</Tag>
      )}
      {isDoubtful === true && <Tag tone="warn">{t('results.doubtful')}</Tag>}
      <span>
        <Fault error={grid.error ?? run.error} />
        {tables.slice(-maxTables).map(({ operator, port }) => (
          <ResultTable
            key={`${latest?.id}/${operator.id}/${port}`}
            place={[latest?.id ?? '', operator.id, port]}
            isNamed={tables.length > 1}
          />
        ))}
      </span>
    </li>
  )
}

interface ResultTableProps {
  readonly place: readonly [run: string, operator: string, port: string]
  readonly isNamed: boolean
}

function ResultTable({ place, isNamed }: ResultTableProps) {
  const { t } = useTranslation(['home', 'common'])
  const output = useRead(requests.getOutput(...place))
  const count = output.data?.rows ?? 0
  const download = useMutation({
    async mutationFn() {
      const query = { format: count > mostExcelRows ? 'spreadsheet' : 'xlsx' } as const
      await api.exportOutput(...place, query)
      saveFile(api.urlOf(requests.downloadOutput(...place, query)))
    },
  })
  if (output.error?.code === 'NOT_FOUND_OUTPUT') return <span className="hint">{t('results.deleted')}</span>
  if (output.data === undefined) return <Fault error={output.error} />
  const name = place[2] === '0' ? place[1] : `${place[1]} ${place[2]}`
  return (
    <>
      <Fault error={download.error} />
      <Button look="quiet" icon={Download} isDisabled={download.isPending} onPress={() => download.mutate()}>
        {t('common:action.download')} {isNamed && name}{' '}
        <span className="hint">{output.data.rows !== null && t('results.rows', { count })}</span>
      </Button>
    </>
  )
}
