/**
 * The steps of `MemoryJournalStore` in Lua. KEYS[1] is the prefix of these keys:
 *   journal:KEY       a hash of the journal's state, with each entry as `=NAME` → `POSITION TIME VALUE`
 *   keys, expiries    sorted sets of all keys by name, and of those without a wait by their expiry
 *   due:QUEUE         a sorted set of the waiting calls; `lined:QUEUE` is the set of those that are in a line too
 *   watchers:KEY      the set of the calls that watch a journal
 * A full Redis refuses a script only at its first write, and never for a deletion. Calls that have begun must go on.
 */
const prelude = `
local call, prefix, time = redis.call, KEYS[1], redis.call('TIME')
local now = time[1] * 1000 + math.floor(time[2] / 1000)
local function text(ms) return string.format('%.0f', ms) end
call('DEL', prefix .. 'probe')`

const journals = `${prelude}
local function hashOf(key) return prefix .. 'journal:' .. key end

local function clearWait(key)
  local queue, watches = unpack(call('HMGET', hashOf(key), 'queue', 'watches'))
  if not queue then return end
  call('ZREM', prefix .. 'due:' .. queue, key)
  call('SREM', prefix .. 'lined:' .. queue, key)
  for watched in watches:gmatch('%S+') do call('SREM', prefix .. 'watchers:' .. watched, key) end
  call('HDEL', hashOf(key), 'queue', 'watches', 'run', 'message')
end

local function delete(key)
  clearWait(key)
  call('DEL', hashOf(key))
  call('ZREM', prefix .. 'keys', key)
  call('ZREM', prefix .. 'expiries', key)
end

local function exists(key)
  local expiry = tonumber(call('ZSCORE', prefix .. 'expiries', key))
  if expiry and expiry <= now then delete(key) end
  return call('EXISTS', hashOf(key)) == 1
end

local function makeDue(key)
  local queue = call('HGET', hashOf(key), 'queue')
  if queue and (tonumber(call('ZSCORE', prefix .. 'due:' .. queue, key)) or math.huge) > now then
    call('ZADD', prefix .. 'due:' .. queue, text(now), key)
  end
end

local function find(start)
  local keys = {}
  for _, key in ipairs(call('ZRANGEBYLEX', prefix .. 'keys', '[' .. start, '(' .. start .. string.char(127))) do
    if exists(key) then keys[#keys + 1] = key end
  end
  return keys
end`

/** ARGV: the writes as JSON. */
const writeJournals = `
local isFull = redis.pcall('SET', KEYS[1] .. 'probe', '').err ~= nil
${journals}
local function setWait(key, run, wait, isDue)
  call('HSET', hashOf(key), 'queue', wait.queue, 'run', run, 'message', wait.message, 'watches', table.concat(wait.watches, ' '))
  for _, watched in ipairs(wait.watches) do
    call('SADD', prefix .. 'watchers:' .. watched, key)
    isDue = isDue or exists(watched)
  end
  call('ZADD', prefix .. 'due:' .. wait.queue, text(isDue and math.min(now, wait.dueAt) or wait.dueAt), key)
  if wait.isInLine then call('SADD', prefix .. 'lined:' .. wait.queue, key) end
  call('ZREM', prefix .. 'expiries', key)
end

local function write(w)
  local key, hash, action, isKnown = w.key, hashOf(w.key), w.action, exists(w.key)
  local owner, waitRun, isWoken, length = unpack(call('HMGET', hash, 'owner', 'run', 'woken', 'length'))
  local isAccepted, added = owner == w.run, 0
  if action == 'put' or action == 'open' then isAccepted = isKnown or not (isFull and w.needsRoom)
  elseif action == 'standby' then isAccepted = owner
  elseif action == 'resumed' then isAccepted = waitRun == w.run end
  if not isAccepted then return { 0, 0, now, {} } end
  if not isKnown then call('ZADD', prefix .. 'keys', 0, key) end
  for _, field in ipairs(action == 'reset' and call('HKEYS', hash) or {}) do
    if field:sub(1, 1) == '=' then call('HDEL', hash, field) end
  end
  for _, entry in ipairs(w.entries) do
    added = added + call('HSETNX', hash, '=' .. entry.name, ((length or 0) + added) .. ' ' .. text(now) .. ' ' .. entry.value)
  end
  call('HINCRBY', hash, 'length', added)
  if action == 'open' then call('HSET', hash, 'owner', w.run) end
  if action == 'release' then call('HDEL', hash, 'owner', 'woken') end
  if waitRun and (action == 'release' or action == 'standby' or action == 'resumed') then
    clearWait(key)
    waitRun = false
  end
  if w.wait then setWait(key, w.run, w.wait, isWoken)
  elseif not waitRun and (action ~= 'put' or added > 0 or not isKnown) then
    call('ZADD', prefix .. 'expiries', text(now + w.keepMs), key)
  end
  if action == 'put' and added > 0 then
    for _, watcher in ipairs(call('SMEMBERS', prefix .. 'watchers:' .. key)) do makeDue(watcher) end
  end
  return { 1, added, now, action == 'open' and call('HGETALL', hash) or {} }
end

local answers = {}
for at, each in ipairs(cjson.decode(ARGV[1])) do answers[at] = write(each) end
return answers`

const readJournals = `${journals}
local answers = {}
for at, key in ipairs(ARGV) do
  answers[at] = { now, exists(key) and call('HGETALL', hashOf(key)) or {}, call('HEXISTS', hashOf(key), 'queue') }
end
return answers`

const findJournals = `${journals}
return find(ARGV[1])`

/** ARGV: prefix, after, limit. It passes at most 2,000 journals in which no call waits, so that Redis serves others. */
const findWaits = `${journals}
local from, waits = ARGV[2] == '' and '[' .. ARGV[1] or '(' .. ARGV[2], {}
local keys = call('ZRANGEBYLEX', prefix .. 'keys', from, '(' .. ARGV[1] .. string.char(127), 'LIMIT', 0, 2000)
for _, key in ipairs(keys) do
  local queue, message = unpack(call('HMGET', hashOf(key), 'queue', 'message'))
  if queue then waits[#waits + 1] = { key, queue, call('ZSCORE', prefix .. 'due:' .. queue, key), message } end
  if #waits == tonumber(ARGV[3]) then return { waits, key } end
end
return { waits, keys[2000] or false }`

const wakeJournals = `${journals}
for _, start in ipairs(ARGV) do
  for _, key in ipairs(find(start)) do
    call('HSET', hashOf(key), 'woken', 1)
    makeDue(key)
  end
end`

/** ARGV: queue, limit, lease. */
const takeDueCalls = `${journals}
local due, calls = prefix .. 'due:' .. ARGV[1], {}
for _, key in ipairs(call('ZRANGEBYSCORE', due, '-inf', text(now), 'LIMIT', 0, ARGV[2])) do
  local run, owner, message = unpack(call('HMGET', hashOf(key), 'run', 'owner', 'message'))
  if run then
    call('ZADD', due, text(now + ARGV[3]), key)
    calls[#calls + 1] = { key, run, owner, message }
  else call('ZREM', due, key) end
end
local nextAt = call('ZRANGE', due, 0, 0, 'WITHSCORES')[2]
return { calls, nextAt and math.max(0, nextAt - now) or false }`

const countWaits = `${prelude}
local due = call('ZCOUNT', prefix .. 'due:' .. ARGV[1], '-inf', text(now))
return { call('ZCARD', prefix .. 'due:' .. ARGV[1]) - due, due, call('SCARD', prefix .. 'lined:' .. ARGV[1]) }`

const purgeWaits = `${journals}
local popped = call('ZPOPMIN', prefix .. 'due:' .. ARGV[1], ARGV[2])
for at = 1, #popped, 2 do delete(popped[at]) end
return #popped / 2`

const removeExpired = `${journals}
local keys = call('ZRANGEBYSCORE', prefix .. 'expiries', '-inf', text(now), 'LIMIT', 0, ARGV[1])
for _, key in ipairs(keys) do delete(key) end
return #keys`

/**
 * `failures` is a hash of JSON by key. `failure-index` is sorted by name, and has three members for each failure: its time
 * and key after `all`, after its task and after its call's id. Neither has a time to live, because the `volatile-` policies
 * evict such keys. Workers of 0.5.0 still set one, and `allkeys-` policies evict any key, so a loss counts as dropped.
 */
const failures = `${prelude}
local list, index = prefix .. 'failures', prefix .. 'failure-index'
local function positionOf(at, key) return string.format('%016.0f', math.max(0, at)) .. ' ' .. key end
local function keyOf(member) return member:match('%S*$') end
local function membersOf(f)
  local position = positionOf(f.at, f.key)
  return 'all' .. position, 'task' .. cjson.encode(f.task) .. position, 'call' .. cjson.encode(f.callId) .. position
end
local function remove(key)
  local json = call('HGET', list, key)
  if json then call('ZREM', index, membersOf(cjson.decode(json))) end
  if json then call('DECRBY', list .. '-bytes', #json) end
  return call('HDEL', list, key)
end
if call('EXISTS', list, index) < 2 then
  local lost = math.max(call('HLEN', list), call('ZCARD', index) / 3, math.min(1, call('GET', list .. '-bytes') or 0))
  call('DEL', list, index, list .. '-bytes')
  if lost > 0 then call('INCRBY', prefix .. 'failure-drops', math.ceil(lost)) end
end`

/** ARGV: max, time to keep, the server's `maxmemory` or '', and each failure as JSON. */
const addFailures = `${failures}
for at = 4, #ARGV do
  local f = cjson.decode(ARGV[at])
  local all, task, id = membersOf(f)
  if call('HSETNX', list, f.key, ARGV[at]) == 1 then
    call('ZADD', index, 0, all, 0, task, 0, id)
    call('INCRBY', list .. '-bytes', #ARGV[at])
  end
end
for _, member in ipairs(call('ZRANGEBYLEX', index, '[all', '(all' .. positionOf(now - ARGV[2], ''))) do remove(keyOf(member)) end
local excess = call('HLEN', list) - ARGV[1]
if excess > 0 then
  for _, member in ipairs(call('ZRANGE', index, 0, excess - 1)) do remove(keyOf(member)) end
  call('INCRBY', prefix .. 'failure-drops', excess)
end
-- This server may be the broker too, so failures must not crowd out calls.
local memory = tonumber(tostring(redis.pcall('INFO', 'memory')):match('maxmemory:([1-9]%d*)') or ARGV[3]) or math.huge
while call('INCRBY', list .. '-bytes', 0) > math.min(memory / 10, 128 * 2 ^ 20) do
  if remove(keyOf(call('ZRANGE', index, 0, 0)[1] or '')) == 0 then break end
  call('INCRBY', prefix .. 'failure-drops', 1)
end
call('PERSIST', list)
call('PERSIST', index)`

const listFailures = `${failures}
local page, found = cjson.decode(ARGV[1]), {}
local start = page.callId and 'call' .. cjson.encode(page.callId) or page.task and 'task' .. cjson.encode(page.task) or 'all'
local newest = '(' .. start .. (page.before and positionOf(page.before.at, page.before.key) or ':')
local oldest, hasBoth = '[' .. start .. positionOf(page.since or 0, ''), page.callId and page.task
for _, member in ipairs(call('ZREVRANGEBYLEX', index, newest, oldest, 'LIMIT', 0, hasBoth and -1 or page.limit)) do
  local json = #found < page.limit and call('HGET', list, keyOf(member))
  if json and (not hasBoth or cjson.decode(json).task == page.task) then found[#found + 1] = json end
end
return found`

const removeFailure = `${failures}
return remove(ARGV[1])`

const countFailures = `${failures}
return { call('HLEN', list), tonumber(call('GET', prefix .. 'failure-drops')) or 0 }`

export const journalScripts = {
  writeJournals,
  readJournals,
  findJournals,
  findWaits,
  wakeJournals,
  takeDueCalls,
  countWaits,
  purgeWaits,
  removeExpired,
  addFailures,
  listFailures,
  removeFailure,
  countFailures,
}
