/** A retry names the key of the failed call here, so that a durable task goes on after its last finished step. */
export const resumesHeader = 'celeriac_resumes'

/** Only in a recorded message: the key of the call. The planner cannot work it out for a call from Python. */
export const callKeyHeader = 'celeriac_token'

/** Only in a recorded message: its worker has a journal, from which its chord can be finished. */
export const journalHeader = 'celeriac_journal'

/** Only in the record of a replaced call: the ids of the calls of its replacement that failed. */
export const causesHeader = 'celeriac_causes'

/** Only in a recorded message: the key of the call's `ordered` limit. */
export const laneHeader = 'celeriac_lane'

/** Holds the due time of a scheduled call in ISO 8601, for the handler. */
export const dueHeader = 'celeriac_due'
