import type { OutputView as Output } from '@celeriac/contracts/http'
import { useTranslation } from 'react-i18next'
import { requests } from '../../api/client.ts'
import { useRead } from '../../api/queries.ts'
import { createOutputSource } from '../../table/table-source.ts'
import { TableViewer } from '../../table/table-viewer.tsx'
import { useFormats } from '../../ui/format.tsx'
import { Loaded } from '../../ui/loaded.tsx'
import { Facts, Stack } from '../../ui/page.tsx'
import { ColumnsTable } from './columns-table.tsx'
import { Measures } from '../../report/measure-list.tsx'
import { ModelOutput } from './model-output.tsx'
import styles from './output.module.css'
import { ReportCharts } from '../../report/report-chart.tsx'
import type { Sidecar } from '../../report/sidecar.ts'
import { StoredOutput } from './stored-output.tsx'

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
  const isStale = output.data !== undefined && (output.isPlaceholderData || output.data.attempt < attempt)
  return (
    <Loaded from={{ data: isStale ? undefined : output.data, error: output.error, refetch: output.refetch }}>
      {(loaded) => {
        const sidecar = loaded.sidecar as Sidecar
        switch (loaded.type) {
          case 'Table':
            return <TableOutput output={loaded} sidecar={sidecar} run={run} />
          case 'Model':
            return <ModelOutput sidecar={sidecar} />
          case 'Files':
          case 'Object':
            return <StoredOutput output={loaded} run={run} />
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
    <Stack>
      <Measures positive={sidecar.positive} metrics={metrics} baselineLabel={sidecar.baseline_label} />
      <ReportCharts charts={charts} />
    </Stack>
  )
}

/** Of a type that has no view of its own. */
const Plain = ({ value }: { readonly value: unknown }) => (
  <pre className={styles['plain']} tabIndex={0}>
    {JSON.stringify(value, null, 2)}
  </pre>
)

interface TableOutputProps {
  readonly output: Output
  readonly sidecar: Sidecar
  readonly run: string
}

function TableOutput({ output, sidecar, run }: TableOutputProps) {
  const { t } = useTranslation('runs')
  const { number, bytes } = useFormats()
  const { columns = [] } = sidecar
  const rows = output.rows ?? 0
  const size = sidecar.bytes === undefined ? '–' : bytes(sidecar.bytes)
  const content = () => (
    <>
      <Facts
        facts={[
          [t('output.rows'), number(rows)],
          [t('output.columns'), number(columns.length)],
          [t('output.size'), output.is_view === true ? t('output.view') : size],
        ]}
      />
      <ColumnsTable columns={columns} rows={rows} />
    </>
  )
  return (
    <TableViewer
      source={createOutputSource(run, output)}
      moreTabs={[{ id: 'columns', title: t('output.columns'), content }]}
    />
  )
}
