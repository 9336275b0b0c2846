/** How waits, items, child runs and values read in a terminal. Users' text is kept to one line. */
import type { ItemCountsView, OperatorTaskView, RunView } from '@celeriac/contracts'
import { rankingSchema } from '@celeriac/contracts/http'
import { isFinalTaskState, operatorTaskStates } from '@celeriac/core'
import { baselineSentence } from './baseline-sentence.ts'
import { localTime } from './duration.ts'
import { oneLine, wrapped } from './legible.ts'
import { rankingLines } from './ranking-lines.ts'
import type { TableRoom } from './table.ts'

/** Empty unless the operator is waiting, or is a `for_each` that has read its list. */
export function waitNote({ state, wait, items, child_run_id: child }: OperatorTaskView): string {
  if (items !== undefined && wait !== undefined) return itemProgress(items)
  if (state !== 'waiting' || wait === undefined) return ''
  const said = wait.note ? `: ${oneLine(wait.note)}` : ''
  if (wait.kind === 'time') return `until ${localTime(wait.until)}`
  if (wait.kind === 'approval') return `for approval by an ${wait.role}${said}`
  if (wait.kind === 'run') return `for run ${child}`
  return `looks again at ${localTime(wait.next_poll_at)}${said}`
}

function itemProgress({ total, counts }: ItemCountsView): string {
  const done = operatorTaskStates.reduce(
    (sum, state) => sum + (isFinalTaskState(state) && state !== 'cancelled' ? (counts[state] ?? 0) : 0),
    0,
  )
  const notable = (['running', 'waiting', 'retry_wait', 'failed', 'skipped', 'cancelled'] as const)
    .filter((state) => counts[state] !== undefined)
    .map((state) => `${counts[state]} ${state}`)
  return [`${done}/${total ?? 0} items`, ...notable].join(', ')
}

/** Quotes a word of a command that the reader is meant to paste. */
const shellWord = (word: string): string =>
  /^[\w.-]+$/.test(word) ? word : `'${oneLine(word).replaceAll("'", String.raw`'\''`)}'`

/** The command that moves a waiting approval on, or null. */
export const decisionHint = (runId: string, { id, state, kind }: OperatorTaskView): string | null =>
  state === 'waiting' && kind === 'approval' ? `celeriac approve ${runId} ${shellWord(id)}` : null

export const decisionLines = (run: RunView): string[] =>
  run.operators.flatMap((operator) => {
    const hint = decisionHint(run.id, operator)
    if (hint === null) return []
    const question = operator.wait?.note ? `: ${oneLine(operator.wait.note)}` : ''
    return [`${oneLine(operator.id)} needs approval${question}`, `  ${hint}`]
  })

const longestValue = 200

export function valueText(value: unknown): string {
  const text = JSON.stringify(value) ?? ''
  return text.length > longestValue ? `${text.slice(0, longestValue)}…` : text
}

/** Without an id, all evaluations of the run share the value. */
function describeValue(id: string | null, name: string, value: unknown, io: TableRoom): string[] {
  const isReview = name === 'checked' && String(value).startsWith('Checked: ')
  if (isReview) return wrapped(oneLine(`${id === null ? '' : `${id}: `}${String(value)}`), io)
  if (id === null) return [oneLine(`${name} = ${valueText(value)}`)]
  const ranking = name === 'ranking' ? rankingSchema.safeParse(value).data : undefined
  if (ranking === undefined) return [oneLine(`${id}.${name} = ${valueText(value)}`)]
  return `${oneLine(id)}: ${[...rankingLines(ranking, io)].join('\n')}`.split('\n')
}

/** The values on which several evaluations agree, and which are therefore shown once. */
function findSharedValues({ operators }: RunView): Map<string, unknown> {
  const evaluations = operators.filter(({ metrics }) => baselineSentence(metrics) !== null)
  const [first, ...others] = evaluations.map(({ values = {} }) => values)
  return new Map(
    Object.entries(others.length === 0 ? {} : (first ?? {})).filter(
      ([name, value]) =>
        ['checked', 'positive_label'].includes(name) && others.every((values) => values[name] === value),
    ),
  )
}

/** Leaves out the baseline's label where the sentence below the metrics quotes it. */
export function valueLines(run: RunView, io: TableRoom): string[] {
  const shared = findSharedValues(run)
  const own = run.operators.flatMap(
    ({ id, metrics, values = {}, values_left_out: leftOut = [], values_hidden: isHidden }) =>
      Object.entries(values)
        .filter(
          ([name]) => (name !== 'baseline_label' && !shared.has(name)) || baselineSentence(metrics) === null,
        )
        .flatMap(([name, value]) => describeValue(id, name, value, io))
        .concat(
          leftOut.map((name) => oneLine(`${id}.${name} is ${isHidden ? 'sensitive' : 'too large to show'}`)),
        ),
  )
  return [...[...shared].flatMap(([name, value]) => describeValue(null, name, value, io)), ...own]
}
