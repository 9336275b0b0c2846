import { lineTiming } from '@celeriac/core'
import { endKeptMs } from './line-text.ts'
import { entrySteps } from './redis-entry-steps.ts'
import { callsPrelude } from './redis-line-prelude.ts'
import { fullProbe, roomSteps } from './redis-room.ts'
import { startSteps } from './redis-start-steps.ts'

/**
 * The steps of `MemoryExchange` in Lua. ARGV: the exchange as JSON, the text of its rules, `probe`, `INFO` or '', and the
 * entries' messages. Ranks are text, because cjson writes only 14 digits. A rate's key holds its next turn, and
 * `KEY:turn` its interval and holder.
 * Returns the answer as JSON without the messages, and then the message of each claim. If the messages were left out and
 * one may be needed, it stops after the releases and ends, which can be repeated, and returns nil.
 */
const exchangeCalls = String.raw`${fullProbe}${callsPrelude}${roomSteps}
local request, rulesText = cjson.decode(ARGV[1]), ARGV[2]
for at, e in ipairs(request.entries) do
  request.entries[at] = {
    id = e[1], line = e[2], group = e[3], note = e[4], rank = e[5], delayMs = e[6], generation = e[7], priority = e[8],
    hasCopy = e[9], isOrdered = e[10],
  }
end
local queue, rules, leaseMs = request.queue, cjson.decode(rulesText), request.leaseMs
local ready, due = keyOf(queue, 'ready'), keyOf(queue, 'due')
local reviews, claimed = keyOf(queue, 'reviews'), keyOf(queue, 'claimed')
local claims, reply, bytes, fresh, unlisted = {}, { '' }, 0, {}, {}
local function isRate(key) return key:sub(1, 5) == 'rate:' end

local leaseEndText, liveText = text(now + leaseMs), '(' .. nowText

local knownParts = {}
local function parseLine(line)
  local parts = knownParts[line]
  if parts then return parts end
  parts = {}
  for rule, key in line:gmatch('([^ =]+)=([^ ]+)') do
    local limit = rules[rule] or tonumber(rule:match('^#(.*)') or '')
    parts[#parts + 1] = { key = key, name = prefix .. key, limit = limit, isRate = isRate(key) }
  end
  knownParts[line] = parts
  return parts
end

-- Most keys have no waiting line, and one command can tell. A key stays contested for the rest of the exchange.
local contested, mayBeDue = {}, true
local function isContested(key)
  if contested[key] == nil then
    contested[key] = call('EXISTS', prefix .. 'waiters:' .. key, keyOf(queue, 'gate:' .. key)) > 0
  end
  return contested[key]
end

-- Tells with one command that none of these keys is contested, and that none of the other names exists.
local function areUncontested(items, names)
  if #items == 0 or #names + 2 * #items > 7000 then return false end
  local waiters, gate, count = prefix .. 'waiters:', keyOf(queue, 'gate:'), #names
  for at, item in ipairs(items) do names[count + 2 * at - 1], names[count + 2 * at] = waiters .. item.key, gate .. item.key end
  if call('EXISTS', unpack(names)) > 0 then return false end
  for _, item in ipairs(items) do contested[item.key] = contested[item.key] or false end
  return true
end

local function wakeGate(name, key)
  if call('EXISTS', keyOf(name, 'gate:' .. key)) == 0 then return call('ZREM', prefix .. 'waiters:' .. key, name) end
  local at = tonumber(call('ZSCORE', keyOf(name, 'due'), key))
  if not at or at > now then call('ZADD', keyOf(name, 'due'), text(now - 0.001), key) end
  mayBeDue = true
end

local function readTurn(key)
  local interval, holder = (call('GET', prefix .. key .. ':turn') or ''):match('^(%S+) (.*)$')
  return tonumber(interval), holder
end

local function findNextTurn(key, interval)
  local at = tonumber(call('GET', prefix .. key))
  return at and math.max(now, at + interval - (readTurn(key) or interval)) or now
end

local dueNowText = text(now - 0.001)
local function moveTo(c, to)
  if to.group ~= c.group then leaveGroup(c, false) end
  c.line, c.group, c.rank, c.note = to.line, to.group, to.rank, to.note
  c.dueAt = to.delayMs == 0 and dueNowText or text(now + to.delayMs - 0.001)
end

local function endClaim(c, outcome, to)
  if outcome == 'ended' or outcome == 'answered' then return remove(c, outcome == 'answered') end
  lift(c)
  if outcome == 'interrupted' then c.returns = c.returns + 1 end
  if to and not c.isReview and c.line:find('#') and to.line ~= '' and to.line ~= c.line then
    for _, member in ipairs(call('ZRANGE', keyOf(c.queue, 'line:' .. c.line), 0, ${lineTiming.revalued - 1})) do
      local next = findMember(member)
      if next and not next.holder then review(next) end
    end
  end
  if to then moveTo(c, to) end
  place(c)
end

areUncontested(request.releases, {})
for _, each in ipairs(request.releases) do
  local key = each.key
  if not isRate(key) then call('ZREM', prefix .. key, each.holder)
  else
    local at, interval, holder = tonumber(call('GET', prefix .. key)), readTurn(key)
    if at and holder == each.holder then
      setFor(prefix .. key, text(at - interval), 1000)
      call('DEL', prefix .. key .. ':turn')
    end
  end
  if isContested(key) then
    for _, name in ipairs(call('ZRANGE', prefix .. 'waiters:' .. key, '0', '-1')) do wakeGate(name, key) end
  end
end

-- The end of a call without a group concerns no other call, so those are removed together.
local endedIds = {}
preload(request.ends)
for _, each in ipairs(request.ends) do
  local c = find(each.id)
  if c and c.holder == each.holder then
    if each.outcome == 'ended' and c.group == '' and c.queue == queue then
      endedIds[#endedIds + 1], loaded[c.id] = c.id, false
      rememberEnd(c)
    else endClaim(c, each.outcome, each.place) end
  end
end
for _, key in ipairs({ callsKey, messagesKey }) do callInBulk('HDEL', key, endedIds) end
for _, key in ipairs({ claimed, keyOf(queue, 'ids') }) do callInBulk('ZREM', key, endedIds) end

for _, id in ipairs(call('ZRANGEBYSCORE', claimed, '-inf', nowText, 'LIMIT', 0, ${lineTiming.steps})) do
  local c = find(id)
  local leaseEnd = c and c.holder and call('ZSCORE', prefix .. 'claim:' .. c.holder, c.holder)
  if not c or not c.holder then call('ZREM', claimed, id)
  elseif leaseEnd and tonumber(leaseEnd) > now then call('ZADD', claimed, leaseEnd, id)
  else endClaim(c, c.isReview and 'returned' or 'interrupted') end
end

if call('EXISTS', due) == 1 or request.slots > 0 then
  local known = call('HMGET', keyOf(queue, 'rules'), 'text', 'changedAt')
  if known[1] ~= rulesText and now - (tonumber(known[2]) or 0) < ${lineTiming.rulesMs} then
    call('HSET', keyOf(queue, 'rules'), 'text', '')
  elseif known[1] ~= rulesText then
    call('HSET', keyOf(queue, 'rules'), 'text', rulesText, 'changedAt', nowText)
    call('ZUNIONSTORE', due, 1, due, 'WEIGHTS', 0)
  end
end

${startSteps}${entrySteps}
local steps = ${lineTiming.steps}
while #claims < request.slots and steps > 0 and bytes < ${lineTiming.bytes} do
  local dueKeys = mayBeDue and call('ZRANGEBYSCORE', due, '-inf', nowText, 'LIMIT', 0, steps) or {}
  mayBeDue = #dueKeys >= steps
  for _, key in ipairs(dueKeys) do
    call('ZREM', due, key)
    local line = call('ZPOPMIN', keyOf(queue, 'gate:' .. key))
    if line[1] then call('ZADD', ready, line[2], line[1]) end
    steps = steps - 0.5
  end
  steps = math.floor(steps) - 1
  local popped = call('ZPOPMIN', ready)
  local line, stop, untilAt = popped[1]
  if not line then break end
  local lineKey = keyOf(queue, 'line:' .. line)
  local heads = call('ZRANGE', lineKey, '0', '1', 'WITHSCORES')
  if heads[1] then stop, untilAt = findStop(line) end
  if stop then
    call('ZADD', keyOf(queue, 'gate:' .. stop), popped[2], line)
    call('ZADD', due, text(untilAt), stop)
    call('ZADD', prefix .. 'waiters:' .. stop, 'NX', nowText, queue)
    contested[stop], mayBeDue = true, mayBeDue or untilAt < now + 0.001
  elseif heads[1] then
    call('ZREM', lineKey, heads[1])
    if heads[3] then call('ZADD', ready, turnScore(tonumber(heads[4])), line) end
    local c = findMember(heads[1])
    if c and c.member == heads[1] and not c.holder then start(c, line) end
  end
  for _, part in ipairs(parseLine(line)) do
    if part.key ~= stop and isContested(part.key) then wakeGate(queue, part.key) end
  end
end

for _, member in ipairs(call('ZRANGEBYSCORE', reviews, '-inf', nowText, 'LIMIT', 0, request.reviews)) do
  if bytes >= ${lineTiming.bytes} then break end
  call('ZREM', reviews, member)
  local c = findMember(member)
  if c and c.member == member and not c.holder then claim(c, nextHolder(), '', 0) end
end

local listed = {}
for id in pairs(unlisted) do
  if loaded[id] then listed[#listed + 1], listed[#listed + 2] = '0', id end
end
callInBulk('ZADD', keyOf(queue, 'ids'), listed)
callInBulk('ZADD', claimed, newlyClaimed)
save()

local function untilFirst(...)
  local earliest = math.huge
  for _, key in ipairs({ ... }) do earliest = math.min(earliest, select(2, first(key)) or earliest) end
  return earliest == math.huge and cjson.null or math.max(0, earliest - now)
end
reply[1] = cjson.encode({
  now = nowText, claims = #claims > 0 and claims or nil, refused = refused[1] and refused, waiting = countWaiting(queue),
  readyInMs = call('EXISTS', ready) == 1 and 0 or untilFirst(due), reviewInMs = untilFirst(reviews, claimed),
})
return reply`

/** ARGV: prefixes of ids. */
const wakeCalls = `${callsPrelude}
local count = 0
for _, queue in ipairs(call('SMEMBERS', prefix .. 'queues')) do
  for _, start in ipairs(ARGV) do
    for _, id in ipairs(call('ZRANGEBYLEX', keyOf(queue, 'ids'), '[' .. start, '(' .. start .. string.char(127))) do
      local c = find(id)
      if c and not c.holder then
        review(c)
        count = count + 1
      end
    end
  end
end
return count`

const readCalls = `${callsPrelude}
local found = {}
for _, queue in ipairs(call('SMEMBERS', prefix .. 'queues')) do
  for _, id in ipairs(call('ZRANGEBYLEX', keyOf(queue, 'ids'), '[' .. ARGV[1], '(' .. ARGV[1] .. string.char(127), 'LIMIT', 0, 20 - #found)) do
    local c, message = find(id), call('HGET', messagesKey, id)
    if c and message then
      found[#found + 1] = cjson.encode({ queue = queue, line = c.line, note = c.note, message = message, isClaimed = not not c.holder and not c.isReview })
    end
  end
end
return found`

/** Purges a batch, so that Redis serves others in between. ARGV: the queue and the last id. Returns a count and a last id. */
const purgeCalls = `${callsPrelude}
local ids, count = call('ZRANGEBYLEX', keyOf(ARGV[1], 'ids'), '(' .. ARGV[2], '+', 'LIMIT', 0, ${lineTiming.steps}), 0
for _, id in ipairs(ids) do
  local c = find(id)
  if not c then call('ZREM', keyOf(ARGV[1], 'ids'), id)
  elseif not c.holder then
    remove(c, false)
    count = count + 1
  end
end
save()
return { count, ids[#ids] or false }`

const countCalls = `${callsPrelude}
return countWaiting(ARGV[1])`

/** ARGV: pairs of an id and the time when its call was stored. */
const checkCopies = `${callsPrelude}
local function repair(c)
  call('SADD', prefix .. 'queues', c.queue)
  call('ZADD', keyOf(c.queue, 'ids'), 0, c.id)
  if c.holder then return call('ZADD', keyOf(c.queue, 'claimed'), 'NX', nowText, c.id) end
  if call('ZSCORE', keyOf(c.queue, 'reviews'), c.member) then return end
  lift(c)
  place(c)
end

local states = {}
for at = 1, #ARGV, 2 do
  local c, ended, state = find(ARGV[at]), prefix .. 'ended:' .. ARGV[at], 'lost'
  if c and call('HEXISTS', messagesKey, c.id) == 1 then
    repair(c)
    state = 'stored'
  elseif c then remove(c, false, true)
  elseif (tonumber(call('GET', ended)) or 0) >= tonumber(ARGV[at + 1]) then
    call('PEXPIRE', ended, ${endKeptMs.checked})
    state = 'ended'
  end
  states[#states + 1] = state
end
save()
return states`

export const lineScripts = Object.fromEntries(
  Object.entries({ exchangeCalls, wakeCalls, readCalls, purgeCalls, countCalls, checkCopies }).map(
    ([name, lua]) => [name, { lua, numberOfKeys: name === 'exchangeCalls' ? 2 : 1 }],
  ),
)
