/**
 * Functions that all scripts share. ARGV[1] is the JSON of `ScriptSettings`.
 *
 * kombu's keys:
 *   QUEUE, QUEUE + sep + step       lists of envelopes, one per priority step: LPUSH in, RPOP out
 *   _kombu.binding.EXCHANGE         set of routing key + sep + pattern + sep + queue
 *   unacked, unacked_index          tag → [envelope, exchange, routing key], and tag → time in seconds
 * Ours, after `_celeriac.`:
 *   queues, exchanges               hashes of declarations
 *   bindings.QUEUE                  the queue's members of kombu's binding sets
 *   consumers.QUEUE                 session → number of consumers
 *   expiring, delayed, sessions     sorted sets of queues, messages and sessions, by deadline in milliseconds
 *   session.ID                      the epoch of its connection, and the queues that it owns or consumes
 *   held.ID                         tag → list, for each of its unacknowledged deliveries
 *   turn.QUEUE, waiters.QUEUE       the session that may take from the queue, and the list of those that wait for that
 *   wake.ID.QUEUE                   a list that is filled when the session's turn has come
 */
export const luaPrelude = String.raw`
local settings = cjson.decode(ARGV[1])
local call, prefix, sep, me = redis.call, settings.keyPrefix, settings.separator, settings.session
local own = prefix .. '_celeriac.'
local unacked, unackedIndex = prefix .. settings.unackedKey, prefix .. settings.unackedIndexKey
local time = call('TIME')
local now = time[1] * 1000 + math.floor(time[2] / 1000)
local leaseEnd = now + settings.leaseMs

-- Lua would write large numbers with an exponent.
local function digits(number) return string.format('%.0f', number) end

-- A full Redis refuses a script only at its first write, and never for a deletion. Consumers must go on to empty it.
local function allowWhenFull() call('DEL', own .. 'nothing') end

local function listOf(queue, step)
  return step == 0 and prefix .. queue or prefix .. queue .. sep .. step
end

local function stepOf(priority)
  local found = 0
  for _, step in ipairs(settings.prioritySteps) do
    if step <= priority then found = step end
  end
  return found
end

-- A key of another type counts as empty.
local function lengthOf(list) return tonumber(redis.pcall('LLEN', list)) or 0 end

local function depthOf(queue)
  local depth = 0
  for _, step in ipairs(settings.prioritySteps) do depth = depth + lengthOf(listOf(queue, step)) end
  return depth
end

local function specOf(queue)
  local text = call('HGET', own .. 'queues', queue)
  return text and cjson.decode(text)
end

local function consumersOf(queue)
  local entries, count = call('HGETALL', own .. 'consumers.' .. queue), 0
  for at = 1, #entries, 2 do
    if (tonumber(call('ZSCORE', own .. 'sessions', entries[at])) or 0) >= now then count = count + entries[at + 1] end
  end
  return count
end
`

/** Finds the queues of a direct or topic exchange. Only the bindings of a topic exchange have a pattern. */
export const luaRouting = String.raw`
local function split(text, by)
  local parts, from = {}, 1
  while true do
    local first, last = text:find(by, from, true)
    parts[#parts + 1] = text:sub(from, first and first - 1)
    if not first then return parts end
    from = last + 1
  end
end

local function topicMatches(binding, routingKey)
  local words, reached = routingKey == '' and {} or split(routingKey, '.'), { [0] = true }
  for _, expected in ipairs(split(binding, '.')) do
    local after = {}
    for at = 0, #words do
      if expected == '#' then after[at] = reached[at] or after[at - 1]
      else after[at] = reached[at - 1] and (expected == '*' or expected == words[at]) end
    end
    reached = after
  end
  return reached[#words]
end

local function boundQueues(exchange, routingKey)
  local queues, seen = {}, {}
  for _, member in ipairs(call('SMEMBERS', prefix .. '_kombu.binding.' .. exchange)) do
    local parts = split(member, sep)
    local queue = table.concat(parts, sep, 3)
    if not seen[queue] and (parts[1] == routingKey or (parts[2] ~= '' and topicMatches(parts[1], routingKey))) then
      seen[queue], queues[#queues + 1] = true, queue
    end
  end
  return queues
end
`

/** Edits envelopes as text, because cjson would round large integers and turn empty arrays into objects. */
export const luaEnvelopes = String.raw`
local function withExpiry(envelope, at)
  return '{"x-expires-at":' .. digits(at) .. ',' .. envelope:sub(2)
end

local function countReturn(envelope)
  local count, rest = envelope:match('^{"x%-returns": ?(%d+), ?(".*)')
  rest = rest or envelope:match('^{%s*(".*)')
  if not rest then return envelope end
  -- Celery looks for this flag. The last delivery_info is that of the properties.
  local at = rest:match('^.*"delivery_info": ?{()"')
  if at and not rest:match('^[^}]*"redelivered"', at) then
    rest = rest:sub(1, at - 1) .. '"redelivered":true,' .. rest:sub(at)
  end
  return '{"x-returns":' .. digits((count or 0) + 1) .. ',' .. rest
end

-- Returns deliveries to the head of their lists, in their original order. Those in unseen are not counted.
local function restore(session, tags, unseen)
  local held, isUnseen = own .. 'held.' .. session, {}
  for _, tag in ipairs(unseen) do isUnseen[tag] = true end
  table.sort(tags, function(a, b) return #a > #b or (#a == #b and a > b) end)
  for _, tag in ipairs(tags) do
    local list, entry = call('HGET', held, tag), call('HGET', unacked, tag)
    if list and entry then
      local envelope = entry:match('^%[(.*),"",".*$')
      -- If another program has overwritten the list, the entry stays for the sweep of overdue entries.
      if tonumber(redis.pcall('RPUSH', list, isUnseen[tag] and envelope or countReturn(envelope))) then
        call('HDEL', unacked, tag)
        call('ZREM', unackedIndex, tag)
      end
    end
    call('HDEL', held, tag)
  end
end
`

/** Moves a batch of the delayed messages that are due to their queues. */
export const luaPromoteDue = String.raw`
for _, member in ipairs(call('ZRANGEBYSCORE', own .. 'delayed', '-inf', digits(now), 'LIMIT', 0, 200)) do
  allowWhenFull()
  local kind, target, envelope = member:match('^(.)(%Z*)%z(.*)$')
  if tonumber(redis.pcall(kind == 'C' and 'PUBLISH' or 'LPUSH', target, envelope)) then
    call('ZREM', own .. 'delayed', member)
  else
    call('ZADD', own .. 'delayed', digits(now + 60000), member)
  end
end
`

export const luaQueues = String.raw`
local function purge(queue)
  local depth = depthOf(queue)
  for _, step in ipairs(settings.prioritySteps) do
    if lengthOf(listOf(queue, step)) > 0 then call('UNLINK', listOf(queue, step)) end
  end
  return depth
end

local function deleteQueue(queue)
  purge(queue)
  for _, text in ipairs(call('SMEMBERS', own .. 'bindings.' .. queue)) do
    local exchange, member = text:match('^(%Z*)%z(.*)$')
    call('SREM', prefix .. '_kombu.binding.' .. exchange, member)
    call('SREM', prefix .. '_kombu.binding_permanent.' .. exchange, member)
  end
  call('DEL', own .. 'bindings.' .. queue)
  call('HDEL', own .. 'queues', queue)
  call('ZREM', own .. 'expiring', queue)
end

local function restartExpiry(queue, spec)
  if spec and spec.expiresMs then call('ZADD', own .. 'expiring', digits(now + spec.expiresMs), queue) end
end

local function leaveQueue(session, queue)
  local consumers, spec = own .. 'consumers.' .. queue, specOf(queue)
  if call('HDEL', consumers, session) == 0 then return end
  if spec and spec.isAutoDelete and call('EXISTS', consumers) == 0 then deleteQueue(queue)
  else restartExpiry(queue, spec) end
end
`
