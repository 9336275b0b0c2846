import type { Client } from '@celeriac/client'
import type { Io } from '../io.ts'

const lookEveryMs = 1_000
/** Unchanged progress is repeated after this many looks, so that the command does not seem stuck. */
const repeatAfter = 10

/** Reports on standard error how many workers have loaded a version, until the change that waits for them ends. */
export async function showLoadProgress<T>(
  change: Promise<T>,
  { client, name, io }: { readonly client: Client; readonly name: string; readonly io: Pick<Io, 'err'> },
): Promise<T> {
  const ended = new AbortController()
  let [seconds, shown] = [0, '']
  const look = async (): Promise<void> => {
    const waited = ++seconds
    const { loading } = await client.getModelRoute(name, { signal: ended.signal })
    // Only the scheduler that holds the change knows its progress.
    const text = loading
      ? `loading version ${loading.version}: ${loading.loaded} of ${loading.workers} predict workers are ready`
      : shown
    if (ended.signal.aborted || (text === shown && waited % repeatAfter !== 0)) return
    shown = text
    io.err(`${text || 'waiting for the predict workers'} (${waited} s)`)
  }
  const timer = setInterval(() => void look().catch(() => undefined), lookEveryMs)
  return change.finally(() => {
    clearInterval(timer)
    ended.abort()
  })
}
