/** Shares of `maxmemory`. A cache is always full, so each queue has a reserve that lets its lines move all the same. */
const shares = { usable: 0.8, reserve: 0.02 }
/** A stored call takes about this much beside its message. */
const overheadBytes = 700

/** Finds out whether Redis is full, if it does not report its `maxmemory`. It must come before the script's first write. */
export const fullProbe = `
local isFull = ARGV[3] == 'probe' and type(redis.pcall('SET', KEYS[1] .. ':nothing', '', 'XX')) == 'table'
`

/**
 * Defines `takeRoom`, which tells whether the store has room for a new call of the queue, and counts it. Where a script
 * may not call `INFO`, ARGV[3] holds the answer that the client has got.
 */
export const roomSteps = String.raw`
local room, reserve, storedCount
local function takeRoom(queue, message)
  if not room then
    local info = ARGV[3] ~= '' and ARGV[3] or redis.pcall('INFO', 'memory')
    local function read(name) return type(info) == 'string' and tonumber(info:match('\n' .. name .. ':(%d+)')) or 0 end
    local most = read('maxmemory')
    room = isFull and 0 or most == 0 and math.huge or most * ${shares.usable} - read('used_memory')
    reserve, storedCount = most * ${shares.reserve}, countWaiting(queue)
  end
  local size = #message + ${overheadBytes}
  if size > room and storedCount * size > reserve then return false end
  room, storedCount = room - size, storedCount + 1
  return true
end
`
