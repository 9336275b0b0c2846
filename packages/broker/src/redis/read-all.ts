import type { Mutable } from '@celeriac/celery/protocol'
import type { ReadBodies } from '@celeriac/core'
import { readEnvelope, type ReceivedMessage } from './kombu-envelope.ts'
import { luaPrelude } from './lua-prelude.ts'
import { defineScript, type RedisLink } from './redis-link.ts'

const listScript = defineScript(`${luaPrelude}
return call('LRANGE', listOf(ARGV[2], 0), 0, -1)
`)

/** Envelopes are deleted by their content, because another reader may have deleted some of them already. */
const deleteScript = defineScript(`${luaPrelude}
for at = 3, #ARGV do call('LREM', listOf(ARGV[2], 0), -1, ARGV[at]) end
`)

/** Reads the messages of a queue that have no priority. */
export async function readAll(link: RedisLink, queue: string, read: ReadBodies): Promise<void> {
  const envelopes = (await link.run<readonly Buffer[]>(listScript, [queue])).toReversed()
  const bodies = envelopes.map((bytes) => {
    const message = {} as Mutable<ReceivedMessage>
    return readEnvelope(message, bytes) === null ? bytes : message.body
  })
  if (await read(bodies)) await link.run(deleteScript, [queue, ...envelopes.map(String)])
}
