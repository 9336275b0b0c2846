/** This thread reads large bodies for `row-reader.ts`. */
import { answerJobs } from '../../threads/thread-entry.ts'
import { readRows } from './read-rows.ts'

answerJobs(readRows)
