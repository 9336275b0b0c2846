import { longestColumnName } from '@celeriac/core'

export const maxColumns = 10_000
/** Operators read blocks of up to this size, which must hold a record. */
export const maxRecordBytes = 16 * 1_048_576
/** Names are kept in the database, and every list of data sets shows them. */
export const maxHeaderBytes = 1_048_576
/** So much is parsed in one go: a millisecond or so, in which nothing else of this process goes on. */
export const sliceBytes = 16_384

export const nameTooLong = (position: number): string =>
  `the name of column ${position} is longer than ${longestColumnName} characters; is the first line the header?`
