import type { Mutable } from '@celeriac/celery/protocol'
import type { FoundMessages, MessageSearch } from '@celeriac/core'
import { readEnvelope, type ReceivedMessage } from './kombu-envelope.ts'
import { luaPrelude } from './lua-prelude.ts'
import { defineScript, type RedisLink } from './redis-link.ts'

/** One search reads this many messages of each list and set, and this many bytes in all. Redis serves nobody meanwhile. */
const bounds = { messages: 2_000, bytes: 8_388_608 }

/**
 * Redis has no index of messages, and keeping one would slow down every call. A long list is nearly sorted by id and by
 * time, so the script bisects it and reads around that place. Returns 1 if it has read everything, and the matches.
 */
const findScript = defineScript(String.raw`${luaPrelude}
local search, found, isComplete, room, most = cjson.decode(ARGV[2]), {}, 1, ${bounds.bytes}, ${bounds.messages}
local function look(text, kind, queue)
  room = room - #text
  if text:find(search.texts[1], 1, true) or text:find(search.texts[2], 1, true) then
    found[#found + 1] = { kind, queue or '', text }
  end
end

local function readAround(command, key, length, middle, queue)
  local from, size = math.max(0, math.min(middle - most / 2, length - most)), 1
  local to = math.min(length, from + most)
  while from < to and room > 0 do
    for _, text in ipairs(call(command, key, from, math.min(from + size, to) - 1)) do look(text, command, queue) end
    from, size = from + size, math.min(size * 2, 256)
  end
  if length > most or from < to then isComplete = 0 end
end

-- Retries and Python's calls are out of order, so each probe reads several messages.
local function bisect(list, length)
  local newer, older = 0, search.order and length or 0
  while older - newer > most / 4 and room > 0 do
    local middle, isNewer = math.floor((newer + older) / 2), false
    for _, text in ipairs(call('LRANGE', list, middle, middle + 7)) do
      room, isNewer = room - #text, isNewer or (text:match(search.order.pattern) or '') > search.order.value
    end
    if isNewer then newer = middle else older = middle end
  end
  return newer
end

local cursor, read = '0', 0
repeat
  local page = call('HSCAN', unacked, cursor, 'COUNT', 50)
  for at = 2, #page[2], 2 do look(page[2][at], 'HSCAN') end
  cursor, read = page[1], read + #page[2] / 2
until cursor == '0' or read >= most or room <= 0
if cursor ~= '0' then isComplete = 0 end

local queueOf, lists = {}, {}
for _, queue in ipairs(call('HKEYS', own .. 'queues')) do
  if not (queue:find('celeriac%.') or queue:find('%.pidbox$') or queue:find('celeryev%.')) then table.insert(search.queues, queue) end
end
for _, queue in ipairs(search.queues) do
  for _, step in ipairs(settings.prioritySteps) do
    local list = listOf(queue, step)
    local length = queueOf[list] and 0 or lengthOf(list)
    queueOf[list] = queue
    if length > 0 then lists[#lists + 1] = { list, length } end
  end
end
table.sort(lists, function(a, b) return a[2] < b[2] end)
local delayed = own .. 'delayed'
readAround('ZRANGE', delayed, call('ZCARD', delayed), call('ZCOUNT', delayed, '-inf', digits(search.dueAt or 0)))
for _, each in ipairs(lists) do readAround('LRANGE', each[1], each[2], each[2] > most and bisect(unpack(each)) or 0, queueOf[each[1]]) end
for _, each in ipairs(found) do
  if each[1] == 'ZRANGE' then each[2], each[3] = queueOf[each[3]:match('^.(%Z*)')] or '', each[3]:match('%z(.*)') end
end
return { isComplete, found }
`)

function chooseOrder({ id, madeAt }: MessageSearch): { pattern: string; value: string } | undefined {
  const isTimeOrdered = /^[\da-f]{8}-[\da-f]{4}-7[\da-f-]{21}$/.test(id)
  if (isTimeOrdered) return { pattern: '"id":"(%x+%-%x+%-7[%x-]+)"', value: id }
  return madeAt === undefined ? undefined : { pattern: '"celeriac_call":"([%d.]+)', value: madeAt.toFixed(4) }
}

export async function findMessages(link: RedisLink, search: MessageSearch): Promise<FoundMessages> {
  const quoted = JSON.stringify(search.id)
  const asPython = quoted.replaceAll(
    /[^ -~]/g,
    (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`,
  )
  const request = { ...search, order: chooseOrder(search), texts: [`"id":${quoted}`, `"id": ${asPython}`] }
  const [isComplete, found] = await link.run<[0 | 1, [Buffer, Buffer, Buffer][]]>(findScript, [
    JSON.stringify(request),
  ])
  const messages = found.flatMap(([command, queue, bytes]) => {
    const isHeld = command.toString() === 'HSCAN'
    const [envelope, , heldQueue] = isHeld ? (JSON.parse(bytes.toString()) as [object, string, string]) : []
    const message = {} as Mutable<ReceivedMessage>
    readEnvelope(message, isHeld ? Buffer.from(JSON.stringify(envelope)) : bytes)
    return message.headers?.['id'] === search.id
      ? { ...message, queue: heldQueue ?? queue.toString(), isHeld }
      : []
  })
  return { messages, isComplete: isComplete === 1 }
}
