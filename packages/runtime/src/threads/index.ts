export { startBackgroundThread } from './background-thread.ts'
export { type JobFault, JobThread } from './job-thread.ts'
export { answerJobs, entryBeside, type ThreadAnswer } from './thread-entry.ts'
export { startWatchdog } from './watchdog.ts'
