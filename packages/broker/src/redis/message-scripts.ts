import { luaEnvelopes, luaPrelude, luaRouting } from './lua-prelude.ts'
import { defineScript } from './redis-link.ts'
import { luaTurns } from './turn-scripts.ts'

/** A reply to a Python caller is kept as long as Celery keeps results, in case that caller is gone. */
const replyLifeMs = 86_400_000

/**
 * Takes pairs of a route (`Route` as JSON) and an envelope. Returns for each pair 0 (stored), 1 (unroutable), 2 (the queue
 * is full), or the text of Redis's refusal.
 */
export const publishScript = defineScript(String.raw`${luaPrelude}${luaRouting}${luaEnvelopes}
if settings.writesWhenFull then allowWhenFull() end

local function plan(route)
  local exchange, routingKey, queues = route.exchange, route.routingKey, { route.routingKey }
  if exchange ~= '' then
    local type = route.type or call('HGET', own .. 'exchanges', exchange)
    if type == 'fanout' then
      route.channel = settings.channelPrefix .. exchange .. (routingKey == '' and '' or '/' .. routingKey)
      return route
    end
    queues = boundQueues(exchange, routingKey)
    route.isOptional = route.isOptional and type
  end
  route.targets = {}
  for _, queue in ipairs(queues) do
    local spec = specOf(queue)
    if spec or exchange ~= '' or route.isReply then
      route.targets[#route.targets + 1] = {
        queue = queue, list = listOf(queue, stepOf(route.priority or 0)), spec = spec or {},
        expires = route.isReply and not spec,
        -- Only Celeriac promotes what is due. A Python worker holds a task until its eta by itself.
        waits = route.delayMs and not (route.hasEta and consumersOf(queue) == 0),
      }
    end
  end
  return route
end

local function isFull(queue, spec, envelope)
  local depth = depthOf(queue)
  if spec.maxLength and depth >= spec.maxLength then return true end
  if not spec.maxBytes or depth == 0 then return false end
  local bytes = #envelope
  for _, step in ipairs(settings.prioritySteps) do
    local list = listOf(queue, step)
    bytes = bytes + (tonumber(redis.pcall('MEMORY', 'USAGE', list)) or lengthOf(list) * #envelope)
  end
  return bytes > spec.maxBytes
end

local function dropOldest(queue)
  for at = #settings.prioritySteps, 1, -1 do
    if call('RPOP', listOf(queue, settings.prioritySteps[at])) then return true end
  end
end

local function delay(route, target, envelope)
  local reply = redis.pcall('ZADD', own .. 'delayed', digits(now + 1 + route.delayMs), target .. '\0' .. envelope)
  return type(reply) == 'table' and reply.err or 0
end

local function store(route, target, envelope)
  local spec, ttlMs = target.spec, route.ttlMs
  if spec.messageTtlMs then ttlMs = math.min(ttlMs or math.huge, spec.messageTtlMs) end
  if ttlMs then envelope = withExpiry(envelope, now + (route.delayMs or 0) + ttlMs) end
  local isBounded = spec.maxLength or spec.maxBytes
  if isBounded and isFull(target.queue, spec, envelope) then
    if spec.overflow ~= 'drop-head' then return 2 end
    if not target.waits and not dropOldest(target.queue) then return 0 end
  end
  if target.waits then return delay(route, 'L' .. target.list, envelope) end
  local reply = redis.pcall('LPUSH', target.list, envelope)
  if type(reply) == 'table' then return reply.err end
  if target.expires then call('PEXPIRE', target.list, ${replyLifeMs}) end
  return 0
end

local function publish(route, envelope)
  if route.channel then
    if route.delayMs and not route.hasEta then return delay(route, 'C' .. route.channel, envelope) end
    local receivers = redis.pcall('PUBLISH', route.channel, envelope)
    if type(receivers) == 'table' then return receivers.err end
    return (receivers > 0 or route.isOptional) and 0 or 1
  end
  local outcome = (#route.targets > 0 or route.isOptional) and 0 or 1
  for at, target in ipairs(route.targets) do
    -- Each copy needs its own delivery tag, which ends the envelope: Python workers share one hash of tags.
    local stored = store(route, target, at == 1 and envelope or envelope:sub(1, -4) .. '-' .. at .. '"}}')
    if stored ~= 0 and not (stored == 2 and route.isOptional and route.exchange ~= '') then outcome = stored end
  end
  return outcome
end

local routes, outcomes = {}, {}
for at = 2, #ARGV, 2 do
  local text = ARGV[at]
  routes[text] = routes[text] or plan(cjson.decode(text))
  outcomes[at / 2] = publish(routes[text], ARGV[at + 1])
end
return outcomes
`)

/** One batch of a list stays near this size, so that large messages do not hold up Redis. */
const batchBytes = 4_194_304

/**
 * Settles deliveries and takes new ones, as ARGV[2] (`Transfer` as JSON) says. The remaining arguments are tags to
 * acknowledge. Returns false if the connection was replaced or its session has ended. Otherwise it returns the time and,
 * for each request, 0 (empty), 1 (messages remain) or 2 (another session has the turn), followed by
 * pairs of a priority step and its envelopes, the newest first.
 */
export const transferScript = defineScript(String.raw`${luaPrelude}${luaEnvelopes}${luaTurns}
allowWhenFull()
local transfer, held = cjson.decode(ARGV[2]), own .. 'held.' .. me
if #ARGV > 2 then
  call('HDEL', unacked, unpack(ARGV, 3))
  call('ZREM', unackedIndex, unpack(ARGV, 3))
  call('HDEL', held, unpack(ARGV, 3))
end
restore(me, transfer.returned, transfer.unseen)
if call('HGET', own .. 'session.' .. me, 'epoch') ~= transfer.epoch then return false end
for _, queue in ipairs(transfer.passed) do passTurn(me, queue) end

-- The score is the end of our lease, so a Python worker leaves the entry alone whatever its visibility_timeout.
local score, number = digits(leaseEnd / 1000), transfer.firstNumber

local function take(queue, list, count)
  count = math.min(count, math.ceil(${batchBytes} / (1 + #call('LINDEX', list, -1))))
  local envelopes = call('LRANGE', list, -count, -1)
  local entries, scores, lists, ending = {}, {}, {}, ',"",' .. cjson.encode(queue) .. ']'
  for at = 1, count do
    local tag = me .. ':' .. (number + at - 1)
    entries[2 * at - 1], entries[2 * at] = tag, '[' .. envelopes[count + 1 - at] .. ending
    scores[2 * at - 1], scores[2 * at] = score, tag
    lists[2 * at - 1], lists[2 * at] = tag, list
  end
  number = number + count
  -- A failed script is not rolled back, so the messages leave the list last.
  call('HSET', unacked, unpack(entries))
  call('ZADD', unackedIndex, unpack(scores))
  call('HSET', held, unpack(lists))
  call('LTRIM', list, 0, -count - 1)
  return envelopes
end

local replies, isEarlierWaiting = { now }, false
for at, request in ipairs(transfer.requests) do
  local reply, room = { 0 }, request.room
  if request.isOrdered and isEarlierWaiting then room = 0 end
  local isWaiting = false
  if request.takesTurn then
    if room == 0 or depthOf(request.queue) == 0 then passTurn(me, request.queue)
    elseif not takeTurn(request.queue) then room, isWaiting = 0, true end
  end
  for _, step in ipairs(settings.prioritySteps) do
    local list = listOf(request.queue, step)
    local length = lengthOf(list)
    if length > 0 and room > 0 then
      local envelopes = take(request.queue, list, math.min(length, room))
      reply[#reply + 1] = step
      reply[#reply + 1] = envelopes
      length, room = length - #envelopes, room - #envelopes
    end
    if length > 0 then
      reply[1], isEarlierWaiting = isWaiting and 2 or 1, isEarlierWaiting or request.isOrdered
      break
    end
  end
  replies[at + 1] = reply
end
return replies
`)
