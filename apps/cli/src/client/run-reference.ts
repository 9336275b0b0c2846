import type { Client } from '@celeriac/client'
import { CliFault, toFault } from '../cli-fault.ts'

const wholeId = /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/i
const beginning = /^[0-9a-f][0-9a-f-]{0,34}$/i

/** What the help says of an argument that names a run. */
export const runArgument = ['<run>', 'run id, id prefix, or latest'] as const
export const taskArgument = ['<task>', 'task id; for a run, also an id prefix or latest'] as const

export const mayBeRun = (text: string): boolean =>
  text === 'latest' || wholeId.test(text) || beginning.test(text)

/**
 * The id of the run that the user means: `latest`, an id, or the beginning of one as long as no other run has it too.
 * Whatever else is given goes to the server, which says best what is wrong with it.
 */
export async function runIdOf(client: Client, text: string): Promise<string> {
  const isLatest = text === 'latest'
  if (!isLatest && (wholeId.test(text) || !beginning.test(text))) return text
  const query = isLatest ? { limit: 1 } : { limit: 2, id_prefix: text }
  const { items } = await client.listRuns(query)
  const [run, other] = items
  if (run === undefined)
    throw new CliFault(
      'notFound',
      isLatest ? 'there are no runs yet' : `no run has an id that begins with ${text}`,
      {
        code: 'NOT_FOUND_RUN',
        hint: 'celeriac runs lists them',
      },
    )
  if (other === undefined) return run.id
  throw new CliFault('usage', `more than one run has an id that begins with ${text}`, {
    hint: `the newest: ${run.id}, then ${other.id}`,
  })
}

/** The same for a task. Those that are no runs have ids of any form, which the server knows by the whole of it. */
export async function taskIdOf(client: Client, text: string): Promise<string> {
  try {
    return await runIdOf(client, text)
  } catch (thrown) {
    if (text !== 'latest' && toFault(thrown).reason === 'notFound') return text
    throw thrown
  }
}
