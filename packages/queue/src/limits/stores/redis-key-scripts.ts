import { holdHolder } from './line-text.ts'
import { expiryPrelude } from './redis-line-prelude.ts'

/** KEYS[3] is the key of these scripts. */
const keyPrelude = `${expiryPrelude}
local key = KEYS[3]`

/** The key is a sorted set of holders by the end of their lease. ARGV: holder, max, lease. */
const acquireLease = `${keyPrelude}
call('ZREMRANGEBYSCORE', key, '-inf', text(now))
local grants = tonumber(call('GET', key .. ':grants')) or 0
if not call('ZSCORE', key, ARGV[1]) then
  if call('ZCARD', key) >= tonumber(ARGV[2]) then return {0, grants} end
  grants = grants + 1
end
call('ZADD', key, text(now + ARGV[3]), ARGV[1])
setFor(key .. ':grants', grants, keepLeases(key))
return {1, grants}`

/** The key holds the time of the next turn. ARGV: interval, within. */
const takeTurn = `${keyPrelude}
local wait = math.max(0, (tonumber(call('GET', key)) or now) - now)
if wait <= tonumber(ARGV[2]) then setFor(key, text(now + wait + ARGV[1]), wait + ARGV[1] + 1000) end
return text(wait)`

/** ARGV: the duration. Without `:turn`, neither a release nor a new rate moves the turn. */
const holdTurns = `${keyPrelude}
local at = math.max(tonumber(call('GET', key)) or 0, now + ARGV[1])
setFor(key, text(at), at - now + 1000)
call('DEL', key .. ':turn')`

const holdLeases = `${keyPrelude}
local at = math.max(tonumber(call('ZSCORE', key, '${holdHolder}')) or 0, now + ARGV[1])
call('ZADD', key, text(at), '${holdHolder}')
keepLeases(key)`

const recordPrelude = `${keyPrelude}
if (tonumber(call('ZSCORE', expiries, key)) or math.huge) <= now then expire(key) end`

const readRecord = `${recordPrelude}
local record = call('HMGET', key, 'value', 'version')
return {record[1], record[2], text(now)}`

/** The key is a hash. ARGV: expected version or '', new version, value, time to live. */
const swapRecord = `${recordPrelude}
if (call('HGET', key, 'version') or '') ~= ARGV[1] then return 0 end
call('HSET', key, 'version', ARGV[2], 'value', ARGV[3])
keepFor(key, ARGV[4])
return 1`

/** ARGV: the most keys. */
const removeExpired = `${expiryPrelude}
local keys = call('ZRANGEBYSCORE', expiries, '-inf', text(now), 'LIMIT', 0, ARGV[1])
for _, key in ipairs(keys) do expire(key) end
return #keys`

export const keyScripts = {
  ...Object.fromEntries(
    Object.entries({ acquireLease, takeTurn, holdTurns, holdLeases, readRecord, swapRecord }).map(
      ([name, lua]) => [name, { lua, numberOfKeys: 3 }],
    ),
  ),
  removeExpired: { lua: removeExpired, numberOfKeys: 2 },
}
