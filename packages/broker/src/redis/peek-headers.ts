import type { Mutable } from '@celeriac/celery/protocol'
import type { JsonObject } from '@celeriac/core'
import { readEnvelope, type ReceivedMessage } from './kombu-envelope.ts'
import { luaPrelude } from './lua-prelude.ts'
import { defineScript, type RedisLink } from './redis-link.ts'

const peekScript = defineScript(`${luaPrelude}
local heads = {}
for _, step in ipairs(settings.prioritySteps) do
  local list = listOf(ARGV[2], step)
  if lengthOf(list) > 0 then heads[#heads + 1] = call('LINDEX', list, -1) end
end
return heads
`)

/** Reads the next message of each of the queue's lists. A malformed one has no headers. */
export async function peekHeaders(link: RedisLink, queue: string): Promise<JsonObject[]> {
  const envelopes = await link.run<readonly Buffer[]>(peekScript, [queue])
  return envelopes.map((bytes) => {
    const message = {} as Mutable<ReceivedMessage>
    readEnvelope(message, bytes)
    return message.headers ?? {}
  })
}
