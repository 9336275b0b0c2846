import { lineTiming } from '@celeriac/core'
import { holdHolder } from './line-text.ts'

/** The part of the exchange script that defines `findStop`, `start` and `claim`. It uses the locals before it. */
export const startSteps = `
local function nextHolder() return string.format('%s.%d', request.token, #claims) end

local newlyClaimed = {}
local function claim(c, holder, line, startInMs)
  local id, message = c.id, false
  if line ~= '' and fresh[id] then
    loaded[id], newMessages[id] = false, nil
  else
    message = newMessages[id] or call('HGET', messagesKey, id)
    if not message then return remove(c, false, true) end
    bytes = bytes + #message
    c.holder, c.isReview, changed[id] = holder, line == '', true
    newlyClaimed[#newlyClaimed + 1], newlyClaimed[#newlyClaimed + 2] = leaseEndText, id
  end
  -- cjson is slow to write names and numbers, so a claim is a list that omits its zeros.
  claims[#claims + 1] = { id, holder, line, c.group, c.note, c.generation > 0 and c.generation, c.returns > 0 and c.returns, startInMs > 0 and startInMs }
  reply[#reply + 1] = message
end

local function findYield(key)
  if not isContested(key) then return 0 end
  local waiters = call('ZRANGEBYSCORE', prefix .. 'waiters:' .. key, '-inf', text(now - ${lineTiming.sliceMs}))
  for _, name in ipairs(waiters) do
    if name == queue then break end
    local at = tonumber(call('ZSCORE', keyOf(name, 'due'), key))
    if at and call('EXISTS', keyOf(name, 'gate:' .. key)) == 1 then
      wakeGate(name, key)
      if at + ${lineTiming.yieldMs} > now then return math.min(at, now) + ${lineTiming.yieldMs} end
    end
  end
  return 0
end

-- Most keys have neither a holder nor a waiter. Their leases then need no counting or pruning.
local holderCounts, isPruned = {}, {}
local function areIdle(parts, names)
  for _, part in ipairs(parts) do
    if not part.isRate then names[#names + 1] = part.name end
  end
  if not areUncontested(parts, names) then return false end
  for _, part in ipairs(parts) do holderCounts[part.key], isPruned[part.key] = 0, true end
  return true
end

local function findStop(line)
  if not knownParts[line] then areIdle(parseLine(line), {}) end
  for _, part in ipairs(parseLine(line)) do
    local key, limit, untilAt = part.key, part.limit, 0
    if limit then
      if part.isRate then untilAt = findNextTurn(key, limit) - ${lineTiming.nearTurnMs}
      else
        local count = holderCounts[key] or call('ZCOUNT', part.name, liveText, '+inf')
        holderCounts[key] = count
        if count >= limit then untilAt = now + math.min(leaseMs / 4, ${lineTiming.recheckMs}) end
        local heldUntil = count > 0 and tonumber(call('ZSCORE', part.name, '${holdHolder}'))
        if heldUntil and heldUntil > now then untilAt = heldUntil end
      end
      if untilAt <= now then untilAt = findYield(key) end
      if untilAt > now then return key, untilAt end
    end
  end
end

local function start(c, line)
  local holder, startAt, parts = nextHolder(), now, parseLine(line)
  for _, part in ipairs(parts) do
    if part.limit and part.isRate then startAt = math.max(startAt, findNextTurn(part.key, part.limit)) end
  end
  for _, part in ipairs(parts) do
    local key, limit, name = part.key, part.limit, part.name
    if isContested(key) then call('ZREM', prefix .. 'waiters:' .. key, queue) end
    if limit and part.isRate then
      local keepMs = startAt - now + limit + 1000
      setFor(name, text(startAt + limit), keepMs)
      setFor(name .. ':turn', string.format('%.17g ', limit) .. holder, keepMs)
    elseif limit then
      local isShared = holderCounts[key] > 0
      holderCounts[key] = holderCounts[key] + 1
      if not isPruned[key] then call('ZREMRANGEBYSCORE', name, '-inf', nowText) end
      isPruned[key] = true
      call('ZADD', name, leaseEndText, holder)
      if isShared then keepLeases(name) else keepFor(name, leaseMs + 1) end
    end
  end
  c.isPinned = true
  claim(c, holder, line, startAt - now)
end
`
