import type { OperatorTaskView } from '@celeriac/contracts/http'
import { useTranslation } from 'react-i18next'
import { useSearchState } from '../../app/search.ts'
import type { GraphPort } from '../../graph/graph-data.ts'
import { Note } from '../../ui/fault.tsx'
import { Select } from '../../ui/fields.tsx'
import { OutputView } from './output-view.tsx'

export interface OperatorOutputsProps {
  readonly run: string
  readonly operator: OperatorTaskView
  readonly ports: readonly Pick<GraphPort, 'index' | 'name'>[]
}

export function OperatorOutputs({ run, operator, ports }: OperatorOutputsProps) {
  const { t } = useTranslation('runs')
  const [port, setPort] = useSearchState<string>('port', '0')
  const written = Object.entries(operator.outputs)
  const chosen = port in operator.outputs ? port : written[0]?.[0]
  if (chosen === undefined && operator.items !== undefined) return <Note>{t('output.ofItems')}</Note>
  if (chosen === undefined)
    return <Note>{t(operator.state === 'succeeded' ? 'output.none' : 'output.notYet')}</Note>
  return (
    <>
      {written.length > 1 && (
        <Select
          label={t('output.port')}
          isLabelHidden
          value={chosen}
          onChange={setPort}
          choices={written.map(([index, { type }]) => ({
            value: index,
            label: ports.find((each) => String(each.index) === index)?.name ?? index,
            detail: type,
          }))}
        />
      )}
      <OutputView
        key={chosen}
        run={run}
        operator={operator.id}
        port={chosen}
        attempt={operator.state === 'succeeded' ? operator.attempt : 0}
      />
    </>
  )
}
