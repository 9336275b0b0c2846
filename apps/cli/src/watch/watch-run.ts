/**
 * Follows a run until it is finished. On a terminal the screen is redrawn in place; elsewhere each change of state is one
 * line, so that logs of CI jobs stay readable.
 */
import type { Client } from '@celeriac/client'
import { isFinalRunState } from '@celeriac/core'
import type { OperatorTaskView, RunView } from '@celeriac/contracts'
import type { Cli } from '../cli.ts'
import { CliFault } from '../cli-fault.ts'
import type { Io } from '../io.ts'
import { legibleLines } from '../output/legible.ts'
import { attemptText } from '../output/duration.ts'
import { noteOf } from '../output/run-table.ts'
import { stateSign, stateStyle } from '../output/state-style.ts'
import { decisionHint } from '../output/wait-lines.ts'
import { MisfitWatch } from './misfit-watch.ts'
import { runScreen } from './run-screen.ts'

export type WatchMode = 'screen' | 'lines' | 'silent'

/** Running operators show how long they have been running. */
const redrawMs = 500

export interface WatchOptions {
  readonly mode: WatchMode
  readonly signal?: AbortSignal
  readonly isBrief?: boolean | undefined
}

export const watchModeOf = (io: Io, flags: { readonly json?: boolean }): WatchMode =>
  flags.json === true ? 'silent' : io.isTty ? 'screen' : 'lines'

/** The finished run. Rejects with the server's fault, or when it stays away for longer than a minute. */
export async function watchRun(
  client: Client,
  runId: string,
  io: Io,
  options: WatchOptions,
): Promise<RunView> {
  const show = await viewer(io, options)
  const misfits = new MisfitWatch(client, (line) => show.warn(line))
  try {
    for await (const run of client.followRun(runId, { signal: options.signal })) {
      show.update(run)
      misfits.update(run)
      if (isFinalRunState(run.state)) return run
    }
  } finally {
    misfits.stop()
    show.end()
  }
  throw new Error('stopped following a run before it finished')
}

/**
 * Follows a run that the platform executes, and makes how it ended the command's exit code. Ctrl-C ends the command, not the
 * run: what is thrown then says so.
 */
export async function followRun(
  client: Client,
  runId: string,
  cli: Cli,
  flags: { readonly json?: boolean; readonly isBrief?: boolean },
): Promise<RunView> {
  const { io } = cli
  const signal = cli.signal()
  try {
    const run = await watchRun(client, runId, io, {
      mode: watchModeOf(io, flags),
      signal,
      isBrief: flags.isBrief,
    })
    if (run.state !== 'succeeded') cli.end('runFailed')
    else if (run.held_versions?.some((held) => held.needs_consent)) cli.end('held')
    return run
  } catch (cause) {
    if (!signal.aborted) throw cause
    throw new CliFault('interrupted', `stopped watching; run ${runId} continues`, {
      hint: `celeriac status ${runId} --watch follows it again; celeriac cancel ${runId} stops it`,
      details: { run_id: runId },
      cause,
    })
  }
}

interface Viewer {
  update(run: RunView): void
  warn(line: string): void
  /** Leaves the last picture on the screen. */
  end(): void
}

async function viewer(io: Io, { mode, isBrief }: WatchOptions): Promise<Viewer> {
  if (mode === 'silent')
    return { update: () => undefined, warn: (line) => io.err(line), end: () => undefined }
  return mode === 'screen' ? screenViewer(io, isBrief) : lineViewer(io)
}

async function screenViewer(io: Io, isBrief?: boolean): Promise<Viewer> {
  const { createLogUpdate } = await import('log-update')
  const log = createLogUpdate(process.stdout)
  let shown: RunView | null = null
  const draw = (): void => {
    if (shown !== null) log(legibleLines(runScreen(shown, Date.now(), { ...io, isBrief }).join('\n')))
  }
  const timer = setInterval(draw, redrawMs)
  return {
    update(run) {
      shown = run
      draw()
    },
    warn(line) {
      log.clear()
      io.err(line)
      draw()
    },
    end() {
      clearInterval(timer)
      log.done()
    },
  }
}

/** States in which nothing happens to an operator: not worth a line. */
const waiting: ReadonlySet<string> = new Set(['pending', 'ready', 'queued'])

function lineViewer(io: Io): Viewer {
  const seen = new Map<string, string>()
  return {
    update(run) {
      for (const operator of run.operators) {
        // Polls would fill the log, so only the first of a wait is reported.
        const isPolling =
          operator.wait?.kind === 'poll' && operator.wait.polls > 0 && operator.finished_at === null
        if (isPolling && operator.state !== 'waiting' && operator.state !== 'retry_wait') continue
        const key = `${operator.state} ${isPolling && operator.state === 'waiting' ? '' : operator.attempt} ${tenthsDone(operator)}`
        if (seen.get(operator.id) === key) continue
        seen.set(operator.id, key)
        if (!waiting.has(operator.state)) io.out(changeLine(operator, io))
        const hint = decisionHint(run.id, operator)
        if (hint !== null) io.out(`  ${hint}`)
      }
    },
    warn: (line) => io.err(line),
    end: () => undefined,
  }
}

/** A `for_each` gets a line for each tenth of its items. */
const tenthsDone = ({ items }: OperatorTaskView): number =>
  items?.total
    ? Math.floor((10 * ((items.counts.succeeded ?? 0) + (items.counts.failed ?? 0))) / items.total)
    : 0

/** One change of one operator. */
export function changeLine(operator: OperatorTaskView, io: Io): string {
  const state = io.paint(stateStyle(operator.state), `${stateSign(operator.state)} ${operator.state}`)
  const took = attemptText(operator, Date.now())
  const again = operator.attempt > 1 && operator.wait === undefined ? ` (attempt ${operator.attempt})` : ''
  const note = noteOf(operator)
  return `${state}  ${operator.id}${again}${took === '' ? '' : `  ${took}`}${note === '' ? '' : `  ${note}`}`
}
