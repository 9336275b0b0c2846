import { luaPrelude } from './lua-prelude.ts'
import { defineScript } from './redis-link.ts'

/** Gives the milliseconds until the last delayed message is due. */
export const longestDelayScript = defineScript(String.raw`${luaPrelude}
local last = call('ZRANGE', own .. 'delayed', -1, -1, 'WITHSCORES')[2]
return last and math.max(0, last - now) or 0
`)
