export { type JobFault, JobThread } from './job-thread.ts'
export { answerJobs, entryBeside, type ThreadAnswer } from './thread-entry.ts'
