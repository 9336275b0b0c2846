import type { OperatorExplanationView, RunExplanationView } from '@celeriac/contracts/http'
import { printResult, type AddCommands, type RemoteFlags } from '../cli.ts'
import { connect } from '../client/connect.ts'
import { runArgument, runIdOf } from '../client/run-reference.ts'
import { defineClientCommand, exampleId } from '../define-command.ts'
import type { Io } from '../io.ts'
import { oneLine } from '../output/legible.ts'
import { stateColumn, stateSign, stateStyle } from '../output/state-style.ts'
import { renderTable } from '../output/table.ts'
import { wholeNumber } from './options.ts'

interface ExplainFlags extends RemoteFlags {
  readonly limit: number
}

export const explainCommand: AddCommands = (program, { io }) => {
  defineClientCommand(program, 'explain', { group: 'Runs', json: 'runExplanation' })
    .description('explain why a run or an operator is in its current state, and what it is waiting for')
    .examples(`celeriac explain ${exampleId}`, `celeriac explain ${exampleId} gbdt --json`)
    .jsonWith('<operator>', 'operatorExplanation')
    .argument(...runArgument)
    .argument('[operator]', 'operator id (default: the run and all its unfinished operators)')
    .option('-n, --limit <count>', 'maximum number of operators to explain', wholeNumber, 100)
    .action(async (given: string, operatorId: string | undefined, flags: ExplainFlags) => {
      const client = await connect(flags)
      const runId = await runIdOf(client, given)
      if (operatorId === undefined) {
        const explained = await client.explainRun(runId, { limit: flags.limit })
        printResult(io, flags, explained, () => runLines(explained, io))
        return
      }
      const explained = await client.explainOperator(runId, operatorId)
      printResult(io, flags, explained, () => operatorLines(explained, io))
    })
}

type Explained = Pick<OperatorExplanationView, 'reasons' | 'next'>

function* operatorLines(explained: OperatorExplanationView, io: Io): Generator<string> {
  const { operator_id: id, attempt, state } = explained
  const tries = attempt === 0 ? '' : `, attempt ${attempt}`
  yield `${io.paint(stateStyle(state), stateSign(state))} ${oneLine(id)} is ${state}${tries}`
  yield* reasonLines(explained, io)
}

function* runLines(explained: RunExplanationView, io: Io): Generator<string> {
  const { run_id: id, state, operators, left_out: leftOut } = explained
  yield `${io.paint(stateStyle(state), stateSign(state))} run ${id} is ${state}`
  if (explained.reasons.length === 0) yield `  ${explained.summary}`
  yield* reasonLines(explained, io)
  const table = renderTable<(typeof operators)[number]>(
    [
      { title: 'operator', value: (operator) => operator.operator_id, shrinksTo: 12 },
      stateColumn(io),
      { title: 'why', value: (operator) => operator.summary, shrinksTo: 20 },
    ],
    operators,
    io,
  )
  if (table !== '') yield `\n${table}`
  if (leftOut > 0) yield `and ${leftOut} more (--limit)`
  if (operators.length > 0)
    yield `details: celeriac explain ${id} ${oneLine(operators[0]?.operator_id ?? '')}`
}

function* reasonLines({ reasons, next }: Explained, io: Io): Generator<string> {
  for (const { message } of reasons) yield `  ${oneLine(message)}`
  if (next !== null) yield io.paint('dim', `  next: ${next}`)
}
