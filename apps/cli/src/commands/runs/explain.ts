import type { Client } from '@celeriac/client'
import type { OperatorExplanationView, RunExplanationView, ScheduleView } from '@celeriac/contracts/http'
import { toFault } from '../../cli-fault.ts'
import { printResult, type AddCommands, type RemoteFlags } from '../../cli.ts'
import { connect } from '../../client/connect.ts'
import { mayBeRun, runIdOf } from '../../client/run-reference.ts'
import { defineClientCommand, exampleId } from '../../define-command.ts'
import type { Io } from '../../io.ts'
import { oneLine } from '../../output/legible.ts'
import { scheduleLines } from '../../output/schedule-tables.ts'
import { stateColumn, stateSign, stateStyle } from '../../output/state-style.ts'
import { renderTable } from '../../output/table.ts'
import { wholeNumber } from '../options.ts'

interface ExplainFlags extends RemoteFlags {
  readonly limit: number
}

export const explainCommand: AddCommands = (program, { io }) => {
  defineClientCommand(program, 'explain', { group: 'Runs', json: 'runExplanation' })
    .description('explain why a run or an operator is in its current state, and what it is waiting for')
    .examples(`celeriac explain ${exampleId}`, `celeriac explain ${exampleId} gbdt --json`)
    .jsonWith('<operator>', 'operatorExplanation')
    .jsonNote('For a schedule, it prints what `schedules show` does.')
    .argument('<run>', 'run id, id prefix or latest; or the name of a schedule whose run has not started')
    .argument('[operator]', 'operator id (default: the run and all its unfinished operators)')
    .option('-n, --limit <count>', 'maximum number of operators to explain', wholeNumber, 100)
    .action(async (given: string, operatorId: string | undefined, flags: ExplainFlags) => {
      const client = await connect(flags)
      const subject = await (operatorId === undefined ? findSubject : runIdOf)(client, given)
      if (typeof subject !== 'string') return printResult(io, flags, subject, () => scheduleLines(subject))
      if (operatorId === undefined) {
        const explained = await client.explainRun(subject, { limit: flags.limit })
        printResult(io, flags, explained, () => runLines(explained, io))
        return
      }
      const explained = await client.explainOperator(subject, operatorId)
      printResult(io, flags, explained, () => operatorLines(explained, io))
    })
}

/** Returns the id of a run, or a schedule. A name such as `feed` may also be the start of an id, which takes precedence. */
async function findSubject(client: Client, given: string): Promise<string | ScheduleView> {
  const runId = mayBeRun(given) ? await runIdOf(client, given).catch(ignoreNotFound) : null
  return runId ?? (await client.getSchedule(given).catch(ignoreNotFound)) ?? runIdOf(client, given)
}

function ignoreNotFound(thrown: unknown): null {
  if (toFault(thrown).reason === 'notFound') return null
  throw thrown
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
