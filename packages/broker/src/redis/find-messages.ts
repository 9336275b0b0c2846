import type { Mutable } from '@celeriac/celery/protocol'
import type { FoundMessages, MessageSearch } from '@celeriac/core'
import { readEnvelope, type ReceivedMessage } from './kombu-envelope.ts'
import { luaPrelude } from './lua-prelude.ts'
import { defineScript, type RedisLink } from './redis-link.ts'

/** One search reads this many messages of each list and set, and this many bytes in all. Redis serves nobody meanwhile. */
const bounds = { messages: 2_000, near: 100, bytes: 8_388_608 }

/**
 * Redis has no index of messages, and keeping one would slow down every call. A long list is nearly sorted by id and by
 * time, so the script bisects it and reads around that place first. Returns 1 if it has read everything, and the matches.
 */
const findScript = defineScript(String.raw`${luaPrelude}
local search, found, isComplete, room, most = cjson.decode(ARGV[2]), {}, 1, ${bounds.bytes}, ${bounds.messages}
local function look(text, kind, queue)
  room = room - #text
  if not (text:find(search.texts[1], 1, true) or text:find(search.texts[2], 1, true)) then return end
  found[#found + 1] = { kind, queue or '', text }
  if text:find(search.wanted, 1, true) then room = 0 end
end

local function readAround(place, count)
  local from, size = math.max(0, math.min(place.middle - count / 2, place.length - count)), 1
  local to = math.min(place.length, from + count)
  while from < to and room > 0 do
    for _, text in ipairs(call(place.read, place.key, from, math.min(from + size, to) - 1)) do look(text, place.read, place.queue) end
    from, size = from + size, math.min(size * 4, 256)
  end
  return place.length <= count and from >= to
end

-- Retries and Python's calls are out of order, so each probe reads several messages.
local function bisect(list, length)
  local newer, older = 0, search.order and length or 0
  while older - newer > ${bounds.near} / 2 and room > 0 do
    local middle, isNewer = math.floor((newer + older) / 2), false
    for _, text in ipairs(call('LRANGE', list, middle, middle + 3)) do
      room, isNewer = room - #text, isNewer or (text:match(search.order.pattern) or '') > search.order.value
    end
    if isNewer then newer = middle else older = middle end
  end
  return newer
end

local queueOf, places, delayed = {}, {}, own .. 'delayed'
for _, queue in ipairs(call('HKEYS', own .. 'queues')) do
  if not (queue:find('celeriac%.') or queue:find('%.pidbox$') or queue:find('celeryev%.')) then table.insert(search.queues, queue) end
end
for _, queue in ipairs(search.queues) do
  for _, step in ipairs(settings.prioritySteps) do
    local list = listOf(queue, step)
    local length = queueOf[list] and 0 or lengthOf(list)
    queueOf[list] = queue
    if length > 0 then table.insert(places, { read = 'LRANGE', key = list, length = length, middle = bisect(list, length), queue = queue }) end
  end
end
local middle = call('ZCOUNT', delayed, '-inf', digits(search.dueAt or 0))
table.insert(places, { read = 'ZRANGE', key = delayed, length = call('ZCARD', delayed), middle = middle })
table.sort(places, function(a, b) return a.length < b.length end)

for _, place in ipairs(places) do place.isRead = readAround(place, ${bounds.near}) end
local cursor, read = '0', 0
repeat
  local page = call('HSCAN', unacked, cursor, 'COUNT', 50)
  for at = 2, #page[2], 2 do look(page[2][at], 'HSCAN') end
  cursor, read = page[1], read + #page[2] / 2
until cursor == '0' or read >= most or room <= 0
if cursor ~= '0' then isComplete = 0 end
for _, place in ipairs(places) do
  if not (place.isRead or readAround(place, most)) then isComplete = 0 end
end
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
  const request = {
    ...search,
    wanted: ` ${search.instance || '-'} ${quoted.slice(1)}`,
    order: chooseOrder(search),
    texts: [`"id":${quoted}`, `"id": ${asPython}`],
  }
  const [isComplete, found] = await link.run<[0 | 1, [Buffer, Buffer, Buffer][]]>(findScript, [
    JSON.stringify(request),
  ])
  // The wider reading repeats the nearer one.
  const distinct = new Map(found.map((each) => [each[2].toString(), each]))
  const messages = [...distinct.values()].flatMap(([command, queue, bytes]) => {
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
