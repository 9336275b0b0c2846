import {
  isFinalTaskState,
  wakeOfRun,
  wakeOfTask,
  type EngineEvent,
  type Run,
  type Wake,
} from '@celeriac/core'

/**
 * Lists what a run that was just loaded is owed. `ready` tasks are the outbox: their messages may never have been sent.
 * Behind a broker that does not outlive its process, queued and running attempts are gone as well, unless they
 * were sent elsewhere.
 */
export function recoveryEvents(
  run: Run,
  brokerIsDurable: boolean,
  isElsewhere: (ordinal: number) => boolean = () => false,
): EngineEvent[] {
  if (run.head.state === 'queued') return [{ type: 'run_created' }]
  const events: EngineEvent[] = []
  for (const { ordinal, attempt, state } of run.tasks) {
    const isSent = state === 'queued' || state === 'running'
    const isLost = state === 'ready' || (isSent && !brokerIsDurable && !isElsewhere(ordinal))
    // mutation point: no-outbox-at-takeover (state)
    if (isLost) events.push({ type: 'message_lost', ordinal, attempt, from: state })
  }
  return events
}

/** Lists the later events that a loaded run is owed. */
export function wakesOfRun(run: Run): Wake[] {
  const wakes = run.tasks.filter(({ state }) => !isFinalTaskState(state)).map((task) => wakeOfTask(run, task))
  return [...wakes, wakeOfRun(run.head, run.plan)].filter((wake) => wake !== null)
}
