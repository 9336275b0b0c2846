import type { Client } from '@celeriac/client'
import { isEndTaskState, type LogPageView } from '@celeriac/contracts/http'
import { isFinalTaskState } from '@celeriac/core'
import { Option } from 'commander'
import { setTimeout as delay } from 'node:timers/promises'
import type { AddCommands, Cli, RemoteFlags } from '../../cli.ts'
import { toFault } from '../../cli-fault.ts'
import { connect } from '../../client/connect.ts'
import { runArgument, runIdOf } from '../../client/run-reference.ts'
import { defineClientCommand, exampleId } from '../../define-command.ts'
import { wholeNumber } from '../options.ts'

interface LogFlags extends RemoteFlags {
  readonly follow?: boolean
  readonly attempt?: number
  readonly tail?: number
  readonly error?: boolean
}

const followMs = 500
/** As many lines as the server gives at once. */
const pageLines = 10_000
/** Large runs make large answers: never spend more than about a fifth of the time on asking. */
const restFactor = 4

export const logsCommand: AddCommands = (program, cli) => {
  defineClientCommand(program, 'logs', { group: 'Runs', jsonLines: 'logLine' })
    .description("print an operator's log; with --json one object per line")
    .examples(`celeriac logs ${exampleId} gbdt -f`, `celeriac logs ${exampleId} gbdt --attempt 1 --json`)
    .jsonWith('--error', 'logError')
    .argument(...runArgument)
    .argument('<operator>', 'id of the operator, or of an item such as train.3')
    .option('-f, --follow', 'keep printing until the operator finishes')
    .option('--tail <lines>', `start with this many of the last lines, up to ${pageLines}`, wholeNumber)
    .option('--attempt <number>', 'which attempt (default: the last one)', wholeNumber)
    .addOption(
      new Option('--error', 'print its error and traceback instead').conflicts(['follow', 'tail', 'attempt']),
    )
    .action(async (given: string, operatorId: string, flags: LogFlags) => {
      const client = await connect(flags)
      const runId = await runIdOf(client, given)
      await (flags.error === true ? printError : printLog)(client, { runId, operatorId }, flags, cli)
    })
}

interface OperatorKey {
  readonly runId: string
  readonly operatorId: string
}

/** Only the operator's own route gives an admin the error of a sensitive operator. */
async function printError(client: Client, key: OperatorKey, flags: LogFlags, { io }: Cli): Promise<void> {
  const { error } = await client.getOperator(key.runId, key.operatorId)
  if (flags.json === true) return io.out(JSON.stringify(error))
  if (error === null) return io.err('This operator has no error.')
  const text = [`${error.code}: ${error.message}`, error.traceback ?? []].flat().join('\n')
  for (const line of text.trimEnd().split('\n')) io.out(printable(line))
}

/**
 * Offsets belong to one attempt's file, so the attempt is pinned from the first answer on; a follower goes over to the
 * next attempt when there is one.
 */
export async function printLog(client: Client, key: OperatorKey, flags: LogFlags, cli: Cli): Promise<void> {
  let attempt = flags.attempt
  let offset = 0
  let { tail } = flags
  for (;;) {
    const part = tail === undefined ? { offset, limit: pageLines } : ({ before: 'end', limit: tail } as const)
    const query = { ...part, attempt }
    const read = (): Promise<LogPageView> => client.getLogs(key.runId, key.operatorId, query)
    const page = await (flags.follow === true ? readThroughOutage(read, cli) : read())
    tail = undefined
    // 0 = nothing was tried yet; the number comes with a later answer.
    attempt = page.attempt === 0 ? flags.attempt : page.attempt
    offset = page.next_offset
    printLines(page, flags, cli)
    if (page.missing === true)
      cli.io.err(
        `The log of attempt ${page.attempt} is missing: it has expired, or its worker ended before it could store one.`,
      )
    await cli.io.drained()
    if (page.lines.length > 0) continue
    if (flags.follow !== true) return
    if (page.complete) {
      const next =
        flags.attempt === undefined ? await nextAttempt(client, key, page.attempt, cli.signal()) : null
      if (next === null) return
      attempt = next
      offset = 0
      continue
    }
    await delay(followMs, undefined, { signal: cli.signal() })
  }
}

/** Prints the log of a plain task. A follower goes on with each later attempt, until the call has ended. */
export async function printCallLog(
  client: Client,
  id: string,
  first: number,
  flags: LogFlags,
  cli: Cli,
): Promise<void> {
  for (let [attempt, offset] = [first, 0]; ;) {
    const read = (): Promise<LogPageView> => client.getTaskLogs(id, { attempt, offset, limit: pageLines })
    const page = await (flags.follow === true ? readThroughOutage(read, cli) : read())
    // A record may hold a traceback.
    const split = page.lines.flatMap((line) => line.text.split('\n').map((text) => ({ ...line, text })))
    printLines(flags.json === true ? page : { ...page, lines: split }, flags, cli)
    await cli.io.drained()
    if (flags.follow !== true || (page.complete && flags.attempt !== undefined)) return
    offset = page.next_offset
    if (page.complete) {
      const hasEnded = isEndTaskState((await client.getTask(id)).state)
      if ((await client.getTaskLogs(id, { limit: 1 })).attempt > attempt) [attempt, offset] = [attempt + 1, 0]
      else if (hasEnded) return
    }
    await delay(followMs, undefined, { signal: cli.signal() })
  }
}

/** The operator waits while the store is unreachable, so its follower does too. */
async function readThroughOutage(read: () => Promise<LogPageView>, cli: Cli): Promise<LogPageView> {
  for (let failures = 0; ; failures += 1) {
    try {
      return await read()
    } catch (error) {
      const { code, message } = toFault(error)
      if (code !== 'STORE_UNAVAILABLE') throw error
      if (failures === 0) cli.io.err(`Waiting: ${printable(message)}`)
    }
    await delay(followMs * Math.min(failures + 1, 10), undefined, { signal: cli.signal() })
  }
}

/** The attempt after this one; null when there will be none. Waits while the operator waits for its retry or its next poll. */
async function nextAttempt(
  client: Client,
  key: OperatorKey,
  attempt: number,
  signal: AbortSignal,
): Promise<number | null> {
  for (;;) {
    const askedAt = Date.now()
    const operator = await client.getOperator(key.runId, key.operatorId)
    if (operator.attempt > attempt) return attempt + 1
    if (isFinalTaskState(operator.state)) return null
    await delay(Math.max(followMs, (Date.now() - askedAt) * restFactor), undefined, { signal })
  }
}

function printLines(page: LogPageView, flags: LogFlags, { io }: Cli): void {
  for (const line of page.lines) {
    if (flags.json === true) io.out(JSON.stringify({ attempt: page.attempt, ...line }))
    else if (line.stream === 'stdout') io.out(printable(line.text))
    else io.out(io.paint(line.stream === 'stderr' ? 'yellow' : 'dim', printable(line.text)))
  }
}

/** Log text comes from user code: escape sequences would act on the reader's terminal. */
const printable = (text: string): string =>
  text.replaceAll(/\p{Cc}/gu, (character) => {
    if (character === '\t') return character
    return `\\x${(character.codePointAt(0) ?? 0).toString(16).padStart(2, '0')}`
  })
