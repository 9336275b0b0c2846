import type { OutputView as Output } from '@celeriac/contracts/http'
import { Download } from 'lucide-react'
import { useTranslation } from 'react-i18next'
import { api, requests } from '../../api/client.ts'
import { useRead } from '../../api/queries.ts'
import { useSearchState } from '../../app/search.ts'
import { saveText } from '../../ui/copy-text.ts'
import { useFormats } from '../../ui/format.tsx'
import { Loaded } from '../../ui/loaded.tsx'
import { Facts } from '../../ui/page.tsx'
import { Tabs } from '../../ui/tabs.tsx'
import { ColumnsTable } from './columns-table.tsx'
import { csvOf } from './csv.ts'
import { Measures } from '../../report/measure-list.tsx'
import { ModelOutput } from './model-output.tsx'
import styles from './output.module.css'
import { ReportCharts } from '../../report/report-chart.tsx'
import type { Sidecar } from '../../report/sidecar.ts'
import { TableRows } from './table-rows.tsx'
import { ViewDownload } from './view-download.tsx'

export interface OutputViewProps {
  readonly run: string
  readonly operator: string
  readonly port: string
  /** A new attempt writes new outputs. */
  readonly attempt: number
}

/** What came out of a port, shown as what it is: a table, a report, a model. */
export function OutputView({ run, operator, port, attempt }: OutputViewProps) {
  const output = useRead(requests.getOutput(run, operator, port))
  const isStale = output.data !== undefined && output.data.attempt < attempt
  return (
    <Loaded from={{ data: isStale ? undefined : output.data, error: output.error, refetch: output.refetch }}>
      {(loaded) => {
        const sidecar = loaded.sidecar as Sidecar
        switch (loaded.type) {
          case 'Table':
            return <TableOutput output={loaded} sidecar={sidecar} run={run} />
          case 'Model':
            return <ModelOutput sidecar={sidecar} />
          default:
            return <ReportOutput sidecar={sidecar} />
        }
      }}
    </Loaded>
  )
}

function ReportOutput({ sidecar }: { readonly sidecar: Sidecar }) {
  const { metrics = {}, charts = [] } = sidecar
  if (charts.length === 0 && Object.keys(metrics).length === 0) return <Plain value={sidecar} />
  return (
    <>
      <Measures metrics={metrics} />
      <ReportCharts charts={charts} />
    </>
  )
}

/** Of a type that has no view of its own. */
const Plain = ({ value }: { readonly value: unknown }) => (
  <pre className={styles['plain']} tabIndex={0}>
    {JSON.stringify(value, null, 2)}
  </pre>
)

type Part = 'columns' | 'rows'

interface TableOutputProps {
  readonly output: Output
  readonly sidecar: Sidecar
  readonly run: string
}

function TableOutput({ output, sidecar, run }: TableOutputProps) {
  const { t } = useTranslation('runs')
  const { number, bytes } = useFormats()
  const [part, setPart] = useSearchState<Part>('part', 'columns')
  const { columns = [] } = sidecar
  const rows = output.rows ?? 0
  const size = sidecar.bytes === undefined ? '–' : bytes(sidecar.bytes)
  return (
    <>
      <Facts
        facts={[
          [t('output.rows'), number(rows)],
          [t('output.columns'), number(columns.length)],
          [t('output.size'), output.is_view === true ? t('output.view') : size],
          [t('output.download'), <Downloads key="files" output={output} sidecar={sidecar} run={run} />],
        ]}
      />
      <Tabs<Part>
        label={t('output.parts')}
        value={part}
        onChange={setPart}
        tabs={[
          {
            id: 'columns',
            title: t('output.columns'),
            content: () => <ColumnsTable columns={columns} rows={rows} />,
          },
          {
            id: 'rows',
            title: t('output.rows'),
            content: () => <TableRows key={output.uri} run={run} output={output} />,
          },
        ]}
      />
    </>
  )
}

/** CSV of the whole table is there only where its operator wrote one; of all others the first rows can be had as such. */
function Downloads({ output, sidecar, run }: TableOutputProps) {
  const { preview, operator_id: operator, port } = output
  const { t } = useTranslation('runs')
  const hasCsv = sidecar.files?.some((name) => name.endsWith('.csv')) === true
  const formats = hasCsv ? (['parquet', 'csv', 'spreadsheet'] as const) : (['parquet'] as const)
  return (
    <span className={styles['files']}>
      <Download size={14} aria-hidden />
      {output.is_view === true ? (
        <ViewDownload run={run} output={output} />
      ) : (
        formats.map((format) => (
          <a key={format} href={api.urlOf(requests.downloadOutput(run, operator, port, { format }))} download>
            {t(`output.${format}`)}
          </a>
        ))
      )}
      {!hasCsv && preview !== null && (
        <button
          type="button"
          className={styles['link']}
          onClick={() => saveText(`${operator}-${port}.csv`, csvOf(preview.columns, preview.rows))}
        >
          {t('output.firstRowsCsv', { count: preview.rows.length })}
        </button>
      )}
    </span>
  )
}
