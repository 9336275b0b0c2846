import type { OperatorTaskView } from '@celeriac/contracts/http'
import { useTranslation } from 'react-i18next'
import { requests } from '../api/client.ts'
import { useRead } from '../api/queries.ts'
import { useSearchState } from '../app/search.ts'
import { useTitles } from '../canvas/titles.ts'
import { OutputView, type OutputViewProps } from '../run/output/output-view.tsx'
import { TableRows } from '../run/output/table-rows.tsx'
import { Note } from '../ui/fault.tsx'
import { Loaded } from '../ui/loaded.tsx'
import { Tabs } from '../ui/tabs.tsx'

/** An operator's outputs for a low panel: a table starts with its rows, and the run's page has its statistics. */
export function PortOutputs({ run, task }: { readonly run: string; readonly task: OperatorTaskView }) {
  const { t } = useTranslation('runs')
  const titles = useTitles()
  const [asked, setPort] = useSearchState<string>('port', '0')
  const tabs = Object.entries(task.outputs).map(([port, { type }]) => {
    const View = type === 'Table' ? Rows : OutputView
    return {
      id: port,
      title: titles.port({ operator: task.id, side: 'out', index: Number(port) }),
      content: () => <View run={run} operator={task.id} port={port} attempt={task.attempt} />,
    }
  })
  const [first, second] = tabs
  if (first === undefined)
    return <Note>{t(task.items === undefined ? 'output.none' : 'output.ofItems')}</Note>
  if (second === undefined) return first.content()
  return (
    <Tabs
      label={t('output.port')}
      tabs={tabs}
      value={asked in task.outputs ? asked : first.id}
      onChange={setPort}
    />
  )
}

function Rows({ run, operator, port }: OutputViewProps) {
  const output = useRead(requests.getOutput(run, operator, port))
  return <Loaded from={output}>{(loaded) => <TableRows key={loaded.uri} run={run} output={loaded} />}</Loaded>
}
