/** A retry names the token of the failed call here, so that a durable task goes on after its last finished step. */
export const resumesHeader = 'celeriac_resumes'

/** Only in a recorded message: the token of the call. The planner cannot work it out for a call from Python. */
export const tokenHeader = 'celeriac_token'

/** Only in a recorded message: its worker has a journal, from which its chord can be finished. */
export const journalHeader = 'celeriac_journal'

/** Only in the record of a replaced call: the ids of the calls of its replacement that failed. */
export const causesHeader = 'celeriac_causes'
