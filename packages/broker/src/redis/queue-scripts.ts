import { luaPrelude, luaPromoteDue, luaQueues } from './lua-prelude.ts'
import { defineScript } from './redis-link.ts'

/**
 * Stores ARGV[2] (`StoredDeclaration` as JSON), or nothing if any part is refused. Returns the refusal as
 * `[reason, kind, name]`, or an empty list.
 */
export const declareScript = defineScript(String.raw`${luaPrelude}${luaQueues}
allowWhenFull()
local declaration, declared = cjson.decode(ARGV[2]), {}
if not declaration.isLenient then
  for _, exchange in ipairs(declaration.exchanges) do
    local type = call('HGET', own .. 'exchanges', exchange.name)
    if type and type ~= exchange.type then return { 'conflict', 'exchange', exchange.name } end
  end
  for _, queue in ipairs(declaration.queues) do
    local text = call('HGET', own .. 'queues', queue.name)
    -- A private queue passes to the newest owner: a restarted worker must not wait for the lease of its predecessor.
    local isTakenOver = text and queue.isPrivate and cjson.decode(text).owner
    if text and text ~= queue.spec and not isTakenOver then return { 'conflict', 'queue', queue.name } end
    local type = call('TYPE', prefix .. queue.name).ok
    if type ~= 'none' and type ~= 'list' then return { 'occupied', 'queue', queue.name } end
    declared[queue.name] = true
  end
  for _, binding in ipairs(declaration.bindings) do
    if not declared[binding.queue] and not specOf(binding.queue) then return { 'missing', 'queue', binding.queue } end
  end
end

for _, exchange in ipairs(declaration.exchanges) do call('HSETNX', own .. 'exchanges', exchange.name, exchange.type) end
for _, queue in ipairs(declaration.queues) do
  call(queue.isPrivate and 'HSET' or 'HSETNX', own .. 'queues', queue.name, queue.spec)
  if queue.isPrivate then call('HSET', own .. 'session.' .. me, 'queue.' .. queue.name, 1) end
  restartExpiry(queue.name, specOf(queue.name))
end
for _, binding in ipairs(declaration.bindings) do
  if binding.member and specOf(binding.queue) then
    call('SADD', prefix .. '_kombu.binding.' .. binding.exchange, binding.member)
    -- kombu 5.7 deletes an idle table unless this set has members.
    call('SADD', prefix .. '_kombu.binding_permanent.' .. binding.exchange, binding.member)
    call('SADD', own .. 'bindings.' .. binding.queue, binding.exchange .. '\0' .. binding.member)
  end
end
return {}
`)

/** Records that this session has ARGV[3] consumers of the queue ARGV[2]. Returns its spec, or false if it does not exist. */
export const countConsumersScript = defineScript(String.raw`${luaPrelude}${luaQueues}
allowWhenFull()
local queue, session = ARGV[2], own .. 'session.' .. me
if ARGV[3] == '0' then
  leaveQueue(me, queue)
  if (specOf(queue) or {}).owner ~= me then call('HDEL', session, 'queue.' .. queue) end
  return false
end
if depthOf(queue) > 0 then call('HSETNX', own .. 'queues', queue, '{}') end
local spec = call('HGET', own .. 'queues', queue)
if spec then
  call('HSET', own .. 'consumers.' .. queue, me, ARGV[3])
  call('HSET', session, 'queue.' .. queue, 1)
end
return spec
`)

/** Returns `[messages, consumers, 1 if declared]` for each queue. No session may have been there to move the due messages. */
export const depthsScript = defineScript(String.raw`${luaPrelude}${luaPromoteDue}
local function dropExpired(list)
  for _ = 1, math.min(lengthOf(list), 1000) do
    local at = call('LINDEX', list, -1):sub(1, 80):match('"x%-expires%-at": ?(%d+)')
    if not at or tonumber(at) >= now then return end
    call('RPOP', list)
  end
end

local depths = {}
for at = 2, #ARGV do
  local queue, spec = ARGV[at], specOf(ARGV[at])
  -- Dead-lettering is left to a consumer.
  if spec and not spec.deadLetter then
    for _, step in ipairs(settings.prioritySteps) do dropExpired(listOf(queue, step)) end
  end
  depths[at - 1] = { depthOf(queue), consumersOf(queue), spec and 1 or 0 }
end
return depths
`)

/**
 * Drops the messages of the queue ARGV[2], and its delayed ones in the page at the cursor ARGV[3]. All queues share one set
 * of delayed messages, and a whole scan would hold up Redis. Returns the number dropped and the next cursor, 0 at the end.
 */
export const purgeScript = defineScript(String.raw`${luaPrelude}${luaQueues}
local dropped, lists = purge(ARGV[2]), {}
for _, step in ipairs(settings.prioritySteps) do lists['L' .. listOf(ARGV[2], step)] = true end
local page = call('ZSCAN', own .. 'delayed', ARGV[3], 'COUNT', 200)
for at = 1, #page[2], 2 do
  local member = page[2][at]
  if lists[member:match('^%Z*')] then dropped = dropped + call('ZREM', own .. 'delayed', member) end
end
return { dropped, page[1] }
`)

export const deleteQueueScript = defineScript(`${luaPrelude}${luaQueues}
deleteQueue(ARGV[2])
call('HDEL', own .. 'consumers.' .. ARGV[2], me)
call('HDEL', own .. 'session.' .. me, 'queue.' .. ARGV[2])
`)

/**
 * Counts the delayed messages of the queue ARGV[2] in the page at the cursor ARGV[3]. With ARGV[4], it takes only those that
 * contain this text, and moves them to the head of their list. Returns the number and the next cursor, 0 at the end.
 */
export const scanDelayedScript = defineScript(String.raw`${luaPrelude}
local found, lists = 0, {}
for _, step in ipairs(settings.prioritySteps) do lists['L' .. listOf(ARGV[2], step)] = true end
local page = call('ZSCAN', own .. 'delayed', ARGV[3], 'COUNT', 500)
for at = 1, #page[2], 2 do
  local member = page[2][at]
  local target = member:match('^%Z*')
  if lists[target] and (not ARGV[4] or member:find(ARGV[4], 1, true)) then
    found = found + 1
    if ARGV[4] then
      allowWhenFull()
      call('RPUSH', target:sub(2), member:sub(#target + 2))
      call('ZREM', own .. 'delayed', member)
    end
  end
end
return { found, page[1] }
`)

/** Returns 1 if any session holds a delivery of the queue ARGV[2]. */
export const heldScript = defineScript(`${luaPrelude}
local lists = {}
for _, step in ipairs(settings.prioritySteps) do lists[listOf(ARGV[2], step)] = true end
for _, session in ipairs(call('ZRANGE', own .. 'sessions', 0, -1)) do
  for _, list in ipairs(call('HVALS', own .. 'held.' .. session)) do
    if lists[list] then return 1 end
  end
end
return 0
`)

/** Gives the milliseconds until the last delayed message is due. */
export const longestDelayScript = defineScript(String.raw`${luaPrelude}
local last = call('ZRANGE', own .. 'delayed', -1, -1, 'WITHSCORES')[2]
return last and math.max(0, last - now) or 0
`)
