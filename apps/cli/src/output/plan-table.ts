import type { RunPlanView } from '@celeriac/contracts/http'
import { changesInWords } from '@celeriac/core'
import type { Io } from '../io.ts'
import { renderTable } from './table.ts'

type Planned = RunPlanView['operators'][number]

export function planTable({ operators, reuse, context }: RunPlanView, io: Io): string {
  const table = renderTable<Planned>(
    [
      { title: 'operator', value: ({ id }) => id, shrinksTo: 16 },
      { title: 'plan', value: ({ action }) => action.replace('_', ' ') },
      { title: '', value: noteOf, shrinksTo: 16 },
    ],
    operators,
    io,
  )
  const lines = [table]
  if (reuse !== null) lines.push(`outputs are reused from run ${reuse}`)
  for (const name of context === null ? [] : ['due_at', 'parameters'])
    lines.push(`${name}: ${JSON.stringify(context?.[name])}`)
  return lines.join('\n')
}

function noteOf({ cache, skipped, changes }: Planned): string {
  if (changes.length > 0) return `changed since: ${changesInWords(changes)}`
  if (skipped) return 'it was skipped'
  return cache ? 'unless cached' : ''
}
