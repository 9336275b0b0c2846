import { lineTiming } from '@celeriac/core'
import { endKeptMs } from './line-text.ts'

/**
 * Lua would print a time with 14 digits, which drops its microseconds. A full Redis refuses a script only at its first
 * write, and never for a deletion, so each script begins with one: workers must go on, to empty the queues.
 */
export const clockPrelude = `
local time = redis.call('TIME')
local now = time[1] * 1000 + time[2] / 1000
local function text(ms) return string.format('%.3f', ms) end
redis.call('DEL', KEYS[1] .. ':nothing')
`

/**
 * KEYS[1] is the store's prefix. The `volatile-` policies evict keys that have a time to live, which would lift their
 * limits. On such a server KEYS[2] is the sorted set `expiries`, which then holds those times instead. A key that has a
 * time to live all the same was last written by a worker that does not use the set.
 */
export const expiryPrelude = `${clockPrelude}
local call, prefix = redis.call, KEYS[1]
local expiries = prefix .. 'expiries'
local mayEvict = KEYS[2] == expiries
local function whole(ms) return string.format('%d', math.ceil(ms)) end
local function keepFor(key, ms)
  if not mayEvict then return call('PEXPIRE', key, whole(ms)) end
  call('PERSIST', key)
  call('ZADD', expiries, whole(now + ms), key)
end
local function setFor(key, value, ms)
  if not mayEvict then return call('SET', key, value, 'PX', whole(ms)) end
  call('SET', key, value)
  call('ZADD', expiries, whole(now + ms), key)
end
local function keepLeases(key)
  local ms = call('ZRANGE', key, '-1', '-1', 'WITHSCORES')[2] - now + 1
  keepFor(key, ms)
  return ms
end
local function expire(key)
  if call('PTTL', key) == -1 then call('DEL', key) end
  call('ZREM', expiries, key)
end
`

/**
 * The steps of `MemoryCalls` in Lua. KEYS[1] is the prefix of these keys:
 *   calls, messages        hashes by id: the call as JSON, and its message
 *   queues, ticks          the queues that have had calls, and a counter
 *   leaders                group → id
 *   followers:GROUP        sorted set of members by rank; a member is the call's age and then its id
 *   waiters:KEY            queue → since when it has waited for the key
 *   ended:ID               when a call with a copy at the broker has ended
 * and, after `queue:NAME `, of the sorted sets `ids`, `line:LINE`, `ready`, `gate:KEY`, `due`, `reviews` and `claimed`.
 * Redis may have evicted any of them, so a missing call is skipped wherever it is named.
 */
export const callsPrelude = String.raw`${expiryPrelude}
local callsKey, messagesKey, leadersKey = prefix .. 'calls', prefix .. 'messages', prefix .. 'leaders'
local nowText = text(now)
local function keyOf(queue, name) return prefix .. 'queue:' .. queue .. ' ' .. name end
local function first(key)
  local found = call('ZRANGE', key, 0, 0, 'WITHSCORES')
  return found[1], tonumber(found[2])
end

-- The counter follows the clock, so that it still grows after Redis has lost it.
local ticks
local function tick()
  ticks = (ticks or tonumber(call('GET', prefix .. 'ticks')) or math.floor(now) * 4) + 1
  return ticks
end
local function turnScore(priority) return string.format('%d', priority * 2 ^ 45 + tick()) end

-- Calls are read once and written at the end. False stands for one that does not exist.
local loaded, changed, newMessages = {}, {}, {}
local function find(id)
  if not id then return false end
  if loaded[id] == nil then
    local json = call('HGET', callsKey, id)
    loaded[id] = json and cjson.decode(json)
  end
  return loaded[id]
end
local function findMember(member) return member and find(member:sub(13)) end
-- One command for many values costs much less than many commands. Lua unpacks at most 8,000 values.
local function callInBulk(command, key, values)
  for from = 1, #values, 2000 do call(command, key, unpack(values, from, math.min(from + 1999, #values))) end
end
local function preload(items)
  for from = 1, #items, 2000 do
    local ids = {}
    for at = from, math.min(from + 1999, #items) do ids[#ids + 1] = items[at].id end
    for at, json in ipairs(call('HMGET', callsKey, unpack(ids))) do
      if loaded[ids[at]] == nil then loaded[ids[at]] = json and cjson.decode(json) end
    end
  end
end
local function save()
  local calls, messages = {}, {}
  for id in pairs(changed) do
    if loaded[id] then calls[#calls + 1], calls[#calls + 2] = id, cjson.encode(loaded[id]) end
  end
  for id, message in pairs(newMessages) do messages[#messages + 1], messages[#messages + 2] = id, message end
  callInBulk('HSET', callsKey, calls)
  callInBulk('HSET', messagesKey, messages)
  if ticks then call('SET', prefix .. 'ticks', string.format('%.0f', ticks)) end
end

local function makeReady(queue, line, priority)
  for key in line:gmatch('=(%S+)') do call('ZREM', keyOf(queue, 'gate:' .. key), line) end
  call('ZADD', keyOf(queue, 'ready'), turnScore(priority), line)
end

local function lift(c)
  if c.holder then
    call('ZREM', keyOf(c.queue, 'claimed'), c.id)
    c.holder, changed[c.id] = nil, true
    return
  end
  call('ZREM', keyOf(c.queue, 'reviews'), c.member)
  if c.line ~= '' then call('ZREM', keyOf(c.queue, 'line:' .. c.line), c.member) end
  if c.group ~= '' then call('ZREM', prefix .. 'followers:' .. c.group, c.member) end
end

local function place(c)
  if c.group ~= '' then
    local leader = find(call('HGET', leadersKey, c.group))
    if leader and leader ~= c and leader.group == c.group then
      local follower = (leader.isPinned or tonumber(leader.rank) <= tonumber(c.rank)) and c or leader
      if not follower.holder then
        if follower ~= c then lift(follower) end
        call('ZADD', prefix .. 'followers:' .. c.group, follower.rank, follower.member)
      end
      if follower == c then return end
    end
    call('HSET', leadersKey, c.group, c.id)
  end
  if c.line == '' then return call('ZADD', keyOf(c.queue, 'reviews'), c.dueAt, c.member) end
  local line = keyOf(c.queue, 'line:' .. c.line)
  call('ZADD', line, c.priority, c.member)
  if call('ZRANGE', line, '0', '0')[1] == c.member then makeReady(c.queue, c.line, c.priority) end
end

local function review(c)
  lift(c)
  call('ZADD', keyOf(c.queue, 'reviews'), text(now - 1), c.member)
end

local function leaveGroup(c, isAnswered)
  if c.group == '' or call('HGET', leadersKey, c.group) ~= c.id then return end
  call('HDEL', leadersKey, c.group)
  local left = isAnswered and ${lineTiming.steps} or 1
  while left > 0 do
    local member = call('ZPOPMIN', prefix .. 'followers:' .. c.group)[1]
    if not member then return end
    local next = findMember(member)
    if next then
      if left == 1 then call('HSET', leadersKey, c.group, next.id) end
      if isAnswered then review(next) else place(next) end
      left = left - 1
    end
  end
end

local function rememberEnd(c)
  if c.hasCopy then call('SET', prefix .. 'ended:' .. c.id, nowText, 'PX', '${endKeptMs.unchecked}') end
end

local function remove(c, isAnswered, isLost)
  lift(c)
  loaded[c.id], newMessages[c.id] = false, nil
  leaveGroup(c, isAnswered)
  call('HDEL', callsKey, c.id)
  call('HDEL', messagesKey, c.id)
  call('ZREM', keyOf(c.queue, 'ids'), c.id)
  if not isLost then rememberEnd(c) end
end

local function countWaiting(queue)
  return math.max(0, call('ZCARD', keyOf(queue, 'ids')) - call('ZCARD', keyOf(queue, 'claimed')))
end
`
