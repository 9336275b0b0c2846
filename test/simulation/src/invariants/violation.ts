import type { EventLoop } from '../event-loop.ts'
import type { Executions } from '../executions.ts'
import type { MemoryDatabase } from '../store/memory-database.ts'
import type { Requests } from './change.ts'

/** What must always hold. The names stand in reports and in docs/contributing/simulation.md. */
export const invariants = {
  one_writer: 'only the scheduler that claimed a partition last changes its runs',
  attempts_grow: 'the number of an attempt never decreases',
  legal_moves: 'states change along the table of transitions',
  final_is_final: 'a final state stays, unless a rerun was asked for',
  trigger_rules: 'an operator is dispatched, skipped or given up as its trigger rule says',
  stored_before_sent: 'an attempt is sent, or runs, only once it is stored',
  effects_of_one_attempt: 'what is accepted comes from an execution of the current attempt that ended so',
  inputs_are_accepted: 'the inputs of an attempt are outputs that were accepted',
  reuse_as_asked: 'the cache answers only where it may, and what is taken or left out never runs',
  guarded: 'an attempt in flight has a ready row, a message, a delivery or a lease',
  resent_only_if_lost: 'the engine calls a message lost only if the broker has lost one of that attempt',
  leases_of_the_lost: 'a lease ends only when its worker was in trouble or has given it back',
  no_needless_execution: 'without faults an attempt runs once, also when partitions change hands',
  pool_limits: 'without faults no more operators of a pool run than its limit allows',
  never_overcommitted: 'a worker runs no more than it has declared, and gives a GPU to one attempt',
  bad_hosts_avoided: 'with a sound worker and retries, bad hosts fail no run, and are set aside',
  sound_workers_stay: 'no sound worker is set aside, even if broken code fails on it',
  last_worker_stays: 'no operator waits because the last worker that fits it is set aside',
  heads_follow_tasks: 'a run is final exactly when all of its operator tasks are',
  cancel_is_heard: 'a cancel that was accepted is taken up, and ends what runs',
  rerun_is_heard: 'a rerun that was accepted happens, once',
  waits_in_full: 'no wait ends, polls or times out early',
  waiting_is_free: 'a waiting task has no worker, message or execution',
  decided_once: 'an approval ends by one decision, which was made for that attempt',
  items_follow_list: 'a for_each has one item for each entry of its list, and none outlives its wait',
  max_active_holds: 'no more items are under way than max_active allows',
  results_in_order: 'collected results are those of the current list, in its order',
  values_are_current: 'an attempt reads the values that were accepted upstream',
  one_child_each: 'each attempt of a run operator has one child, and takes its outcome from it',
  children_follow_parents: 'a child is cancelled only with its operator, and ends before it',
  events_fire_once: 'each event causes one firing, unless a later one of its source replaces it',
  finally_runs_once: 'a finally operator runs after its upstream operators, also after a cancel or a timeout',
  ends_as_documented: 'the final state of a run follows from its operators, allow_failure and its timeout',
  terminates: 'every accepted run ends once faults stop',
  nothing_left: 'after the end nothing runs on, and no message or delivery of an attempt is left',
  no_defects: 'the engine and the workers report no defect of their own',
} as const
export type Invariant = keyof typeof invariants

export interface OracleDeps {
  readonly loop: EventLoop
  readonly database: MemoryDatabase
  readonly executions: Executions
  readonly artifacts: ReadonlyMap<string, string>
  readonly requests: Requests
  /** There are no faults. */
  readonly isCalm: boolean
  /** When the faults end. */
  readonly faultyMs: number
  /** No clock jumps, so each machine shows the virtual time. */
  readonly hasTrueClocks: boolean
  /** How many messages about the attempt the broker holds. */
  readonly messagesOf: (attemptId: string) => number
  readonly fail: (invariant: Invariant, what: string) => void
}

export interface Violation {
  readonly invariant: Invariant
  readonly at: number
  readonly what: string
}
