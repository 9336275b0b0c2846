// Each export becomes the method of the TaskHistoryStore port that has its name.
export { listCallChanges, saveCallChange, stopCallChange } from './call-changes.ts'
export { countExpiredCalls, deleteExpiredCalls, findCallExpiry } from './expire-calls.ts'
export { countCalls, findCalls, hasUnrecordedCalls, listCalls } from './list-calls.ts'
export { claimCallRetries, listRevocations, revokeCalls, settleCallRetries } from './mark-calls.ts'
export { measureCalls } from './measure-calls.ts'
export { recordCalls } from './record-calls.ts'
export { addUnrecordedCalls, deleteUnrecordedCalls, resolveWaitingCalls } from './unrecorded-calls.ts'
