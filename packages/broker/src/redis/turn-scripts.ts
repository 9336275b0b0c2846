/** A session that does not take up its turn within this time loses it, so a frozen process holds up nobody for long. */
const offerMs = 500
/** The keys of waiting sessions outlive their last use by this long. */
const waitingLifeMs = 60_000

/** The list that gets an entry when the session's turn at the queue has come. */
export const wakeList = (keyPrefix: string, session: string, queue: string): string =>
  `${keyPrefix}_celeriac.wake.${session}.${queue}`

/**
 * Lets one session at a time take from a queue (see `ConsumeOptions.whenFiled`). A turn ends with its session, and a session
 * ends only after its deliveries have returned. A previous release may end a session without knowing of turns.
 */
export const luaTurns = String.raw`
local function isAlive(session) return call('ZSCORE', own .. 'sessions', session) end

local function passTurn(session, queue)
  local turn, waiters = own .. 'turn.' .. queue, own .. 'waiters.' .. queue
  call('LREM', waiters, 0, session)
  call('DEL', own .. 'wake.' .. session .. '.' .. queue)
  call('HDEL', own .. 'session.' .. session, 'turn.' .. queue)
  if call('GET', turn) ~= session then return end
  local waiter
  repeat waiter = call('LPOP', waiters) until not waiter or isAlive(waiter)
  if not waiter then return call('DEL', turn) end
  local wake = own .. 'wake.' .. waiter .. '.' .. queue
  call('SET', turn, waiter, 'PX', ${offerMs})
  call('RPUSH', wake, 1)
  call('PEXPIRE', wake, ${waitingLifeMs})
end

-- Takes the turn, or joins the sessions that wait for it.
local function takeTurn(queue)
  local turn, waiters = own .. 'turn.' .. queue, own .. 'waiters.' .. queue
  local holder = call('GET', turn)
  call('DEL', own .. 'wake.' .. me .. '.' .. queue)
  call('HSET', own .. 'session.' .. me, 'turn.' .. queue, 1)
  if holder and holder ~= me and isAlive(holder) then
    if not call('LPOS', waiters, me) then call('RPUSH', waiters, me) end
    call('PEXPIRE', waiters, ${waitingLifeMs})
    return false
  end
  call('SET', turn, me)
  return true
end
`
