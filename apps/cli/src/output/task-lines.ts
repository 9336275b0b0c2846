import { isEndTaskState, type TaskStageView, type TaskView } from '@celeriac/contracts/http'
import type { Io } from '../io.ts'
import { algorithmColumn, usePlainNames } from './algorithm-name.ts'
import { baselineSentence } from './baseline-sentence.ts'
import { cellText } from './cell-text.ts'
import { oneLine } from './legible.ts'
import { rankingLines } from './ranking-lines.ts'
import { warningLine } from './run-table.ts'
import { signColumn, stateColumn } from './state-style.ts'
import { renderTable } from './table.ts'

const barWidth = 20

/** A task for people: state, progress, stages, and how it ended. */
export function* taskLines(task: TaskView, io: Io): Generator<string> {
  const { percent, message } = task.progress
  const filled = Math.round((percent / 100) * barWidth)
  const bar = `[${'='.repeat(filled)}${' '.repeat(barWidth - filled)}] ${Math.round(percent)} %`
  yield `${task.id}  ${task.dag_name ?? 'plain task'}  ${task.state}  ${bar}  ${oneLine(message)}`.trimEnd()
  if (task.is_cancelling && !isEndTaskState(task.state)) yield 'cancelling'
  const stages = renderTable<TaskStageView>(
    [
      signColumn(io),
      { title: 'stage', value: (stage) => stage.id, shrinksTo: 16 },
      algorithmColumn((stage) => stage.algo_name),
      stateColumn(io),
      { title: 'try', align: 'right', value: (stage) => String(stage.attempt) },
      { title: '', value: stageNote, shrinksTo: 8 },
    ],
    task.stages,
    io,
  )
  if (stages !== '') yield stages
  yield* endLines(task, io)
}

/** Error, or model, metrics and value, of a task that has ended. */
export function* endLines({ result, error }: TaskView, io: Io): Generator<string> {
  if (error !== null) yield `${io.paint('red', error.code)}: ${oneLine(usePlainNames(error.message))}`
  if (result === null) return
  if (result.ranking !== undefined) yield* rankingLines(result.ranking, io)
  if (result.model !== null) yield `model ${result.model.name} v${result.model.version}`
  for (const [name, value] of Object.entries(result.metrics)) yield `${name} = ${cellText(value)}`
  const sentence = baselineSentence(result.metrics)
  if (sentence !== null) yield sentence
  if (result.checked !== undefined) yield oneLine(result.checked)
  for (const warning of result.warnings ?? []) yield warningLine(warning.operator_id, warning, io)
  if (result.value !== null) yield `value ${oneLine(cellText(result.value))}`
}

function stageNote({ state, progress }: TaskStageView): string {
  if (progress === null || state !== 'running' || progress.total <= 0) return ''
  return `${cellText(progress.n)} of ${cellText(progress.total)} ${oneLine(progress.message)}`.trimEnd()
}
