/** The part of the exchange script that starts, stores or refuses each entry. It uses the locals before it. */
export const entrySteps = `
-- A new call that follows another into its line cannot be the first there, so such a run is written together.
local runHead, run = nil, {}
local function endRun(nextHead)
  if run[1] then callInBulk('ZADD', keyOf(queue, 'line:' .. runHead.line), run) end
  runHead, run = nextHead, {}
end

local function add(entry, message)
  local id, c = entry.id, find(entry.id)
  if c and c.generation >= entry.generation and (newMessages[id] or call('HEXISTS', messagesKey, id) == 1) then return end
  local isPlain = not c and entry.group == '' and entry.line ~= ''
  local isInRun = isPlain and runHead and runHead.line == entry.line and runHead.priority == entry.priority
  if not isInRun then endRun(isPlain and entry) end
  if c then
    lift(c)
    call('ZREM', keyOf(c.queue, 'ids'), id)
  else
    c = { id = id, member = string.format('%012x', tick()) .. id, group = entry.group }
    fresh[id] = entry.group == ''
  end
  moveTo(c, entry)
  c.queue, c.generation, c.priority, c.hasCopy, c.returns = queue, entry.generation, entry.priority, entry.hasCopy, 0
  loaded[id], changed[id], newMessages[id], unlisted[id] = c, true, message, true
  if isInRun then run[#run + 1], run[#run + 2] = whole(c.priority), c.member else place(c) end
end

-- If the entries are all that can start, the loop below would start them in this order. They then skip their lines.
local function canSkipLines()
  local entries, lines, parts = request.entries, {}, {}
  if #entries == 0 or #entries > request.slots or call('EXISTS', ready) == 1 then return false end
  if call('ZCOUNT', due, '-inf', nowText) > 0 then return false end
  for at, each in ipairs(entries) do
    if each.group ~= '' or each.line == '' or each.priority ~= entries[1].priority then return false end
    if lines[each.line] or lines[each.id] or loaded[each.id] then return false end
    lines[each.line], lines[each.id], lines[at] = true, true, keyOf(queue, 'line:' .. each.line)
    for _, part in ipairs(parseLine(each.line)) do parts[#parts + 1] = part end
  end
  return areIdle(parts, { unpack(lines) }) or areUncontested(parts, lines)
end

-- A start can only stop a later entry through a key that they share.
local function canAllStart()
  local seen = {}
  for _, entry in ipairs(request.entries) do
    if findStop(entry.line) then return false end
    for _, part in ipairs(parseLine(entry.line)) do
      if seen[part.key] then return false end
      seen[part.key] = true
    end
  end
  return true
end

-- A full store still takes a call that is about to start, so that a backlog of one key does not stop the others.
local spareSlots = request.slots
local function canStore(entry, message)
  if not entry.hasCopy or entry.isOrdered or find(entry.id) or takeRoom(queue, message) then return true end
  if entry.line == '' or spareSlots <= #claims or findStop(entry.line) then return false end
  if call('EXISTS', keyOf(queue, 'line:' .. entry.line)) + call('HEXISTS', leadersKey, entry.group) > 0 then return false end
  for _, part in ipairs(parseLine(entry.line)) do
    if isContested(part.key) then return false end
  end
  spareSlots = spareSlots - 1
  return true
end

local refused = {}
preload(request.entries)
local isSkipping, isBare = canSkipLines(), #request.entries > 0 and not ARGV[4]
if isBare and not (isSkipping and canAllStart()) then return save() end
if #request.entries > 0 then call('SADD', prefix .. 'queues', queue) end
for at, entry in ipairs(request.entries) do
  if isBare or isSkipping and not findStop(entry.line) then
    fresh[entry.id], entry.returns = true, 0
    start(entry, entry.line)
  elseif canStore(entry, ARGV[at + 3]) then add(entry, ARGV[at + 3])
  else refused[#refused + 1] = at - 1 end
end
endRun()
`
