import { JobFolder } from '@celeriac/artifacts'
import {
  AppError,
  messageOf,
  type AttemptOutcome,
  type Executor,
  type OperatorAttempt,
  type TaskResult,
} from '@celeriac/core'
import type { Logger } from '@celeriac/runtime'
import type { ExecutorBehaviour, Job } from '../../own/behaviour.ts'
import type { PlatformContext } from '../job-context.ts'
import { JobFailure } from '../job-failure.ts'
import { JobView } from '../job-view.ts'
import { probePlatform } from '../probe-platform.ts'
import { isAway, pauses, unlessAborted, waitForStore } from '../waiting.ts'
import type { ConnectServer } from './connect-server.ts'
import { recordedSessions, recordSession, type Session } from './session-record.ts'

export interface ConnectPlatform extends Pick<PlatformContext, 'meter' | 'clock' | 'timing'> {
  readonly name: string
  readonly server: Pick<ConnectServer, 'remote' | 'reach' | 'interrupt'>
  /** Warm Python processes, which are the server's clients. */
  readonly pool: Pick<Executor, 'run' | 'cancel'>
}

interface Execution extends ConnectPlatform {
  readonly attempt: OperatorAttempt
  readonly job: Job
  readonly view: JobView
}

/** An operator may itself be what brings the server down, so it is not repeated for ever. */
const maxSessions = 3

/**
 * Runs attempts in the worker's own Python processes, which send their queries to a Spark Connect server. The operator's
 * state is in the client, so there is nothing to adopt: the queries of a dead worker are interrupted, and the operator
 * begins again. So it does when the server has lost its session.
 */
export function connectBehaviour(platform: ConnectPlatform, logger: Logger): ExecutorBehaviour {
  let stopProbing: (() => void) | undefined
  return {
    start: async () => {
      stopProbing = probePlatform(
        { ...platform, driver: { describe: () => platform.server.reach() } },
        logger,
      )
    },
    stop: async () => stopProbing?.(),
    execute: (attempt, job) => {
      job.started()
      const view = new JobView(job, platform.name, platform.meter)
      return view.during(() => execute({ ...platform, attempt, job, view }))
    },
  }
}

async function execute(execution: Execution): Promise<TaskResult> {
  const { attempt, job, clock, timing } = execution
  const folder = new JobFolder(attempt, waitForStore(job, clock, timing))
  // Only once are the sessions of others interrupted, or two executions of one attempt would end each other in turn.
  let abandoned = (await recordedSessions(folder)).slice(0, maxSessions)
  for (let count = 1; ; count++) {
    await awaitServer(execution)
    const session = await recordSession(folder, attempt.attemptId)
    await unlessAborted(Promise.all(abandoned.map((each) => interrupt(execution, each))), job.stopSignal)
    const outcome = await runInSession(execution, session)
    if (outcome.status === 'succeeded') return outcome.result
    if (outcome.status === 'revoked') throw new AppError('TASK_CANCELLED', outcome.reason)
    // A second delivery of the attempt takes this execution for dead and interrupts it, which is no failure of the operator.
    const [latest = session] = await recordedSessions(folder)
    const isLost = outcome.failure.code === 'EXECUTOR_UNAVAILABLE' || latest.session_id !== session.session_id
    if (!isLost || count === maxSessions) throw new JobFailure(outcome.failure, outcome.retryable)
    job.note(`the session was lost, so the operator restarts: ${outcome.failure.message}`)
    // Where only the network was away, the lost session's queries still run.
    abandoned = [session]
  }
}

async function awaitServer({ server, view, job, clock, timing }: Execution): Promise<void> {
  for (const pause = pauses(clock, timing, job.stopSignal); ; await pause()) {
    try {
      await server.reach()
      return
    } catch (error) {
      if (!isAway(error)) throw error
      view.waits('waiting_for_platform', error.message)
    }
  }
}

async function runInSession(execution: Execution, session: Session): Promise<AttemptOutcome> {
  const { attempt, job, view, pool, server } = execution
  view.locate(session.session_id)
  const { outcome } = pool.run(
    // The hard time limit covers all sessions together, and arrives as the stop signal.
    { ...attempt, timeLimitS: null, spark: { remote: server.remote, ...session } },
    {
      onStarted: () => view.runs(),
      onProgress: (progress) => view.runs(progress),
      onLog: (lines) => {
        for (const { stream, text } of lines)
          if (stream === 'system') job.note(text)
          else job.write(stream, `${text}\n`)
      },
    },
  )
  // A client releases its own session, unless it dies or has to be killed.
  try {
    const ended = await unlessAborted(outcome, job.stopSignal)
    if (ended.status === 'failed' && ended.failure.code === 'TASK_PROCESS_DIED')
      await interrupt(execution, session)
    return ended
  } catch (reason) {
    pool.cancel(attempt.attemptId, messageOf(reason))
    await interrupt(execution, session)
    return outcome
  }
}

/** A query that runs on wastes the cluster's time but cannot commit, so a failure to end it stops nothing. */
async function interrupt({ server, job }: Execution, session: Session): Promise<void> {
  const answer = await server
    .interrupt(session)
    .catch((error: unknown) => `not interrupted: ${messageOf(error)}`)
  job.note(`session ${session.session_id}: ${answer}`)
}
