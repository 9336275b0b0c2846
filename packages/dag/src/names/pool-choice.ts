/** What documents, requests and Spark's files may say about pools. */
export const poolNamePattern = /^[\p{L}\p{N}_][\p{L}\p{N}_.@-]{0,99}$/u
export const poolNameRule = 'up to 100 letters, digits and _ . @ -, not beginning with . @ or -'

/** The longest head start is a year, in seconds. */
export const maxPriority = 31_536_000
export const priorityRule = `a whole number of seconds from -${maxPriority} to ${maxPriority}`
