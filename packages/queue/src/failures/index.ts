// The parts of a retry that the scheduler's history and the command line share with `app.failures()`.
export { FailureList, type ListedFailure } from './failure-list.ts'
export { toCallView, toSummary } from './failure-views.ts'
export { isPresumed, unfinishedStates } from './retry/call-states.ts'
export { stringifyExactJson } from './retry/exact-json.ts'
export { hasNewArguments, readArguments } from './retry/given-arguments.ts'
export { parseReprArguments } from './retry/repr-arguments.ts'
export { isReservedQueue } from './retry/reserved-queues.ts'
export { noFollowers } from './retry/retry-followers.ts'
export {
  alreadyRetried,
  outOfOrder,
  publishFaults,
  refused,
  requireRetried,
  retryCauses,
} from './retry/retry-outcomes.ts'
export { findPlace, planRetry, type RetryPlan } from './retry/retry-plan.ts'
export { encodeBody } from './retry/stored-body.ts'
export { readRecord } from './stored-failure.ts'
