import type { OperatorTaskView } from '@celeriac/contracts/http'
import { useTranslation } from 'react-i18next'
import { useSearchState } from '../app/search.ts'
import { useTitles } from '../canvas/titles.ts'
import { isUnfitted } from '../graph/arrange-ports.ts'
import { OutputView } from '../run/output/output-view.tsx'
import { Note } from '../ui/fault.tsx'
import { Tabs } from '../ui/tabs.tsx'

/** An operator's outputs, with a tab for each port. */
export function PortOutputs({ run, task }: { readonly run: string; readonly task: OperatorTaskView }) {
  const { t } = useTranslation('runs')
  const titles = useTitles()
  const [asked, setPort] = useSearchState<string>('port', '0')
  const tabs = Object.keys(task.outputs).map((port) => ({
    id: port,
    title: titles.port({ operator: task.id, side: 'out', index: Number(port) }),
    content: () => <OutputView run={run} operator={task.id} port={port} attempt={task.attempt} />,
  }))
  const [first, second] = tabs
  if (first === undefined)
    return <Note>{t(task.items === undefined ? 'output.none' : 'output.ofItems')}</Note>
  if (second === undefined || isUnfitted(task.algo_name)) return first.content()
  return (
    <Tabs
      label={t('output.port')}
      tabs={tabs}
      value={asked in task.outputs ? asked : first.id}
      onChange={setPort}
    />
  )
}
