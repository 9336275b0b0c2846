import type { TaskCallStepView, TaskCallView } from '@celeriac/contracts/http'
import type { Io } from '../io.ts'
import { localTime } from './duration.ts'
import { oneLine } from './legible.ts'
import { renderTable } from './table.ts'

const listChildren = ({ child_ids: ids, child_count: count }: TaskCallStepView): string =>
  ids.join(' ') + (count > ids.length ? ` and ${count - ids.length} more` : '')

export const stepTable = (steps: readonly TaskCallStepView[], io: Io): string =>
  renderTable<TaskCallStepView>(
    [
      { title: 'step', value: ({ name }) => oneLine(name), shrinksTo: 16 },
      { title: 'kind', value: ({ kind }) => kind },
      { title: 'state', value: ({ state }) => state },
      { title: 'changed', value: (step) => localTime(step.changed_at), isOptional: true },
      { title: 'until', value: (step) => (step.state === 'waiting' ? localTime(step.due_at) : '') },
      {
        title: 'outcome or calls',
        value: (step) => oneLine(step.outcome ?? listChildren(step)),
        shrinksTo: 20,
      },
    ],
    steps,
    io,
  )

/** The text is empty for a call without steps. */
export function renderRecordedSteps({ steps = [], step_count: count = 0 }: TaskCallView, io: Io): string {
  if (steps === null) return 'only editors and admins can see its steps'
  const table = stepTable(steps, io)
  return count > steps.length
    ? `${table}\n${steps.length} of ${count} steps are shown; add --import to read all from the journal`
    : table
}
