import { isFinally, isFinalRunState } from '@celeriac/core'
import { adviseOnLock, describeLock } from '../partitions/lock-watch.ts'
import { reason, type Reason, type ReasonCode, type RunExplanation } from './explanation.ts'
import type { Facts } from './facts.ts'
import { counted, isoOf, lasting, listed } from './wording.ts'

/** An engine takes up what it is told of at once, and finds the rest by a scan every second. */
const promptMs = 2_000

/** Why the run as a whole is where it is. Pure. */
export function explainRun(facts: Facts): RunExplanation {
  const { head } = facts.run
  const tasks = facts.run.tasks.filter(({ item }) => item === undefined)
  const reasons = runReasons(facts)
  const [first] = reasons
  if (first !== undefined) return { state: head.state, summary: first.message, reasons, next: nextOf(first) }
  if (isFinalRunState(head.state)) {
    const took = (head.finishedAt ?? head.createdAt) - (head.startedAt ?? head.createdAt)
    return {
      state: head.state,
      summary: `the run has ${head.state} after ${lasting(took)}`,
      reasons,
      next: null,
    }
  }
  const open = tasks.filter(({ finishedAt }) => finishedAt === null).length
  const summary = `the run is in progress: ${open} of ${counted(tasks.length, 'operator')} have not finished`
  return { state: head.state, summary, reasons, next: null }
}

/** What holds up every operator of the run, most important first. */
export function runReasons(facts: Facts): readonly Reason[] {
  const { head } = facts.run
  if (isFinalRunState(head.state)) return timedOut(facts)
  const admission = head.state === 'queued' ? admissionReason(facts) : null
  const owner = ownerReasons(facts)
  if (admission !== null) return [admission, ...owner]
  if (head.state === 'queued') return [...owner, notTakenUp(facts)]
  return head.state === 'cancelling' ? [...owner, ...timedOut(facts), ...stopping(facts)] : owner
}

function timedOut({ run: { head, plan } }: Facts): Reason[] {
  if (head.stop?.isTimeout === undefined) return []
  const { timeoutMs = 0 } = plan
  return [
    reason('run_timed_out', `the run exceeded its timeout of ${lasting(timeoutMs)}`, {
      timeout_ms: timeoutMs,
    }),
  ]
}

function stopping(facts: Facts): Reason[] {
  const { plan, tasks } = facts.run
  const open = plan.operators.filter(({ ordinal }) => tasks[ordinal]?.finishedAt === null)
  const ids = open.filter((each) => each.itemOf === undefined && isFinally(each, plan)).map(({ id }) => id)
  const others = open.filter((each) => !isFinally(each, plan))
  const running = others.filter(({ ordinal }) => tasks[ordinal]?.state === 'running').length
  if (ids.length === 0) return [cancelling(facts, running)]
  const finishing = reason('run_finishing', `the run is waiting for its finally operators: ${listed(ids)}`, {
    operators: ids.slice(0, 20),
  })
  return others.length === 0 ? [finishing] : [cancelling(facts, running), finishing]
}

function admissionReason({ run, admission, maxActiveRuns }: Facts): Reason | null {
  if (run.isAdmitted || admission === null || admission.isAdmitted) return null
  const { maxActiveRunsOfDag: dagLimit, activeOfDag, active, aheadOfDag, backfill } = admission
  const ahead =
    aheadOfDag === 0
      ? 'it is next in line for its DAG'
      : `${counted(aheadOfDag, 'run')} of the DAG ahead of it`
  const details = { dag: run.dagName, active_of_dag: activeOfDag, active, ahead_of_dag: aheadOfDag }
  if (admission.previousRunId !== undefined)
    return reason(
      'run_waits_for_previous',
      `the run is waiting: the schedule has after: previous, and the backfill's run ${admission.previousRunId} has not succeeded`,
      { ...details, previous_run_id: admission.previousRunId },
    )
  if (admission.awaited !== undefined)
    return reason(
      'run_waits_for_source',
      `the run is waiting: its source ${admission.awaited.dag} has not succeeded for the due time ${admission.awaited.dueAt}`,
      { ...details, source: admission.awaited.dag, due_at: admission.awaited.dueAt },
    )
  if (dagLimit !== null && activeOfDag >= dagLimit)
    return reason(
      'run_waits_for_dag_limit',
      `the run is waiting: ${activeOfDag} of ${dagLimit} runs of the DAG ${run.dagName} are active; ${ahead}`,
      { ...details, limit: dagLimit },
    )
  if (backfill !== undefined && backfill.active >= backfill.limit)
    return reason(
      'run_waits_for_backfill_limit',
      `the run is waiting: ${backfill.active} of ${backfill.limit} backfill runs of the DAG ${run.dagName} are active; ${ahead}`,
      { ...details, active_backfills: backfill.active, limit: backfill.limit },
    )
  if (maxActiveRuns !== null && active >= maxActiveRuns)
    return reason(
      'run_waits_for_overall_limit',
      `the run is waiting: ${active} active, and the global limit is ${counted(maxActiveRuns, 'run')}; ${ahead}`,
      { ...details, limit: maxActiveRuns },
    )
  return reason(
    'run_waits_for_admission',
    `the run is within the limits and will be admitted at a scheduler's next check; ${ahead}`,
    details,
  )
}

function ownerReasons({ run, partition, broker, now }: Facts): readonly Reason[] {
  const { partition: number } = run.head
  const { owner, load, isSetAside, blocker } = partition
  const behindSince = Math.min(load?.oldestEventAt ?? now, load?.waitingSince ?? now)
  const lagMs = now - behindSince
  // Other statements that wait can use up the connections, which holds the engine up as well.
  if (blocker && (blocker.blocksCommits || lagMs >= promptMs)) {
    const { pid, user, application, table } = blocker
    return [reason('database_locked', describeLock(blocker), { pid: String(pid), user, application, table })]
  }
  const reasons: Reason[] = []
  if (isSetAside)
    reasons.push(
      reason(
        'run_set_aside',
        "the engine has set the run aside, because it cannot be loaded or stored; see the scheduler's log",
        { owner },
      ),
    )
  // Without the broker this scheduler hears of no other.
  if (owner === null && broker === 'open')
    reasons.push(
      reason(
        'partition_without_owner',
        `no live scheduler owns partition ${number}, which the run belongs to`,
        {
          partition: number,
        },
      ),
    )
  if (load !== null && load.databaseAwaySince !== null)
    reasons.push(
      reason(
        'database_away',
        `the database has not answered ${owner ?? 'the engine'} for ${lasting(now - load.databaseAwaySince)}`,
        { owner, since: isoOf(load.databaseAwaySince) },
      ),
    )
  if (load !== null && lagMs >= promptMs)
    reasons.push(
      reason(
        'engine_behind',
        `the engine is ${lasting(lagMs)} behind, with ${counted(load.backlog, 'event')} queued`,
        { owner, lag_ms: lagMs, backlog: load.backlog },
      ),
    )
  return reasons
}

function notTakenUp({ run, partition, now }: Facts): Reason {
  const { createdAt, partition: number } = run.head
  const who = partition.owner === null ? `the owner of partition ${number}` : partition.owner
  return reason(
    'run_not_taken_up',
    `the run was accepted ${lasting(now - createdAt)} ago; ${who} has not started it yet`,
    { owner: partition.owner, partition: number, accepted_at: isoOf(createdAt) },
  )
}

function cancelling({ run, now }: Facts, running: number): Reason {
  const { cancelDeadlineAt } = run.head
  const until =
    cancelDeadlineAt === null ? '' : `; they will be abandoned in ${lasting(cancelDeadlineAt - now)}`
  return reason(
    'run_cancelling',
    `the run is being cancelled: ${counted(running, 'attempt')} still stopping${until}`,
    { running, deadline_at: cancelDeadlineAt === null ? null : isoOf(cancelDeadlineAt) },
  )
}

/** What would make an end of it. */
export const nextOf = ({ code, details }: Reason): string | null =>
  code === 'database_locked' ? adviseOnLock(Number(details['pid'])) : (next[code] ?? null)

const soon = 'no action needed: this takes a second or two'
const next: Partial<Readonly<Record<ReasonCode, string>>> = {
  run_waits_for_dag_limit:
    'a run of the DAG finishes, or you raise max_active_runs in a new version of its document',
  run_waits_for_overall_limit: 'other runs finish, or you raise CELERIAC_MAX_ACTIVE_RUNS',
  run_waits_for_backfill_limit: 'a backfill run of the DAG finishes',
  run_waits_for_previous:
    'that run succeeds; if it has failed, rerun it, replace it or backfill its due time',
  run_waits_for_source: 'that due time succeeds; if it has failed, backfill it with --reprocess failed',
  run_waits_for_admission: soon,
  run_not_taken_up: soon,
  engine_behind: 'the engine catches up; more schedulers would share the load',
  partition_without_owner: 'a scheduler takes the partition over within seconds; if none does, start one',
  database_away: 'the database becomes reachable',
  run_set_aside: "fix the problem shown in the scheduler's log; the engine retries automatically",
  run_cancelling: 'the attempts stop or time out',
  run_finishing: 'they finish, or you end them with another `celeriac cancel`',
  run_timed_out: 'once it has ended, `celeriac rerun` continues it with the full timeout',
}
