/** This thread reads large bodies for `row-reader.ts`. */
import { answerJobs } from '@celeriac/runtime/threads'
import { readRows } from './read-rows.ts'

answerJobs(readRows)
