import { luaEnvelopes, luaPrelude, luaPromoteDue, luaQueues, luaRouting } from './lua-prelude.ts'
import { defineScript } from './redis-link.ts'
import { luaTurns } from './turn-scripts.ts'

const luaRenew = String.raw`
local function renew()
  call('ZADD', own .. 'sessions', 'XX', digits(leaseEnd), me)
  local tags, score = call('HKEYS', own .. 'held.' .. me), digits(leaseEnd / 1000)
  for first = 1, #tags, 1000 do
    local scores = {}
    for at = first, math.min(first + 999, #tags) do
      scores[#scores + 1] = score
      scores[#scores + 1] = tags[at]
    end
    call('ZADD', unackedIndex, 'XX', unpack(scores))
  end
end
`

const luaEndSession = String.raw`${luaTurns}
local function endSession(session, unseen)
  restore(session, call('HKEYS', own .. 'held.' .. session), unseen)
  for _, field in ipairs(call('HKEYS', own .. 'session.' .. session)) do
    local queue, turn = field:match('^queue%.(.*)'), field:match('^turn%.(.*)')
    if turn then passTurn(session, turn) end
    if queue then
      leaveQueue(session, queue)
      if (specOf(queue) or {}).owner == session then deleteQueue(queue) end
    end
  end
  call('DEL', own .. 'session.' .. session)
  call('ZREM', own .. 'sessions', session)
end
`

/**
 * Starts or resumes the session with the epoch ARGV[2], which fences off commands of its earlier connections. ARGV[3] lists
 * the tags that the client knows. It never received the session's other deliveries, so they return uncounted.
 * Returns 1 if the session still existed.
 */
export const openSessionScript = defineScript(`${luaPrelude}${luaEnvelopes}${luaRenew}
allowWhenFull()
local session = own .. 'session.' .. me
local epoch = tonumber(call('HGET', session, 'epoch'))
if epoch and epoch > tonumber(ARGV[2]) then return 1 end
call('HSET', session, 'epoch', ARGV[2])
call('ZADD', own .. 'sessions', digits(leaseEnd), me)
local known, missed = {}, {}
for _, tag in ipairs(cjson.decode(ARGV[3])) do known[tag] = true end
for _, tag in ipairs(call('HKEYS', own .. 'held.' .. me)) do
  if not known[tag] then missed[#missed + 1] = tag end
end
restore(me, missed, missed)
renew()
return epoch and 1 or 0
`)

export const renewScript = defineScript(`${luaPrelude}${luaRenew}
allowWhenFull()
renew()
`)

/** ARGV[2] lists the tags whose return is not counted. Returns the number of delayed messages if no session is left to promote them. */
export const closeSessionScript = defineScript(`${luaPrelude}${luaEnvelopes}${luaQueues}${luaEndSession}
allowWhenFull()
endSession(me, cjson.decode(ARGV[2]))
return call('ZCOUNT', own .. 'sessions', digits(now), '+inf') == 0 and call('ZCARD', own .. 'delayed') or 0
`)

/**
 * Promotes due messages and deletes expired queues. ARGV[2] (`Chores` as JSON) asks for more. Returns false if the session
 * has ended, and otherwise the milliseconds until the next delayed message is due, or -1.
 */
export const maintainScript =
  defineScript(String.raw`${luaPrelude}${luaRouting}${luaEnvelopes}${luaQueues}${luaRenew}${luaEndSession}
allowWhenFull()
local chores = cjson.decode(ARGV[2])
if not call('ZSCORE', own .. 'sessions', me) then return false end
if chores.renews then renew() end

local function overdue(key, limit, before)
  return call('ZRANGEBYSCORE', key, '-inf', digits(before or now), 'LIMIT', 0, limit)
end

${luaPromoteDue}

for _, queue in ipairs(overdue(own .. 'expiring', 100)) do
  -- A session that has ended is gone from this hash. One that is merely late may come back.
  if call('EXISTS', own .. 'consumers.' .. queue) == 1 then restartExpiry(queue, specOf(queue))
  else deleteQueue(queue) end
end

if chores.reaps then
  for _, session in ipairs(overdue(own .. 'sessions', 10)) do
    if session ~= me then endSession(session, {}) end
  end
end

-- Does what kombu's restore_visible does, for the tasks of a Python worker that died.
local function restoreOverdue(entry)
  local _, exchange, routingKey = unpack(cjson.decode(entry))
  local envelope = entry:match('^%[(.*}), ?".*$')
  local step = stepOf(tonumber(cjson.decode(envelope).properties.priority) or 0)
  local queues = exchange == '' and { routingKey } or boundQueues(exchange, routingKey)
  -- kombu records broadcasts too, but nobody reads the lists of their queues.
  if call('HGET', own .. 'exchanges', exchange) == 'fanout' then return true end
  for _, queue in ipairs(queues) do call('RPUSH', listOf(queue, step), countReturn(envelope)) end
  return #queues > 0
end

if chores.visibilityTimeoutMs then
  for _, tag in ipairs(overdue(unackedIndex, 200, math.floor((now - chores.visibilityTimeoutMs) / 1000))) do
    local entry, isRead, isRestored = call('HGET', unacked, tag), true, true
    if entry then isRead, isRestored = pcall(restoreOverdue, entry) end
    if isRead and isRestored then
      call('HDEL', unacked, tag)
      call('ZREM', unackedIndex, tag)
    else
      call('ZADD', unackedIndex, digits(now / 1000), tag)
    end
  end
end

local first = call('ZRANGE', own .. 'delayed', 0, 0, 'WITHSCORES')[2]
return first and math.max(0, first - now) or -1
`)
