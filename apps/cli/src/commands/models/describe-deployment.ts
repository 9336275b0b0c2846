import type { Client } from '@celeriac/client'
import type { RunView } from '@celeriac/contracts/http'
import { shellWord } from '@celeriac/core'
import { oneLine } from '../../output/legible.ts'

/** Says whether the version that a run has registered serves. A held one has its own explanation. */
export async function describeDeployment(client: Client, run: RunView): Promise<string[]> {
  if (
    !run.operators.some(
      ({ algo_name: name, state }) => name.endsWith('_model_deploy') && state === 'succeeded',
    )
  )
    return []
  // The line is an extra, so the command must not fail for it.
  const model = (await client.getTask(run.id).catch(() => null))?.result?.model
  if (!model || run.held_versions?.some((held) => held.model === model.name)) return []
  const primary = (await client.getModelRoute(model.name).catch(() => null))?.primary
  if (!primary) return []
  const promote = `celeriac models promote ${shellWord(model.name)} --version ${model.version}`
  const state =
    primary.version === model.version
      ? 'now serves'
      : `is registered, but v${primary.version} still serves; to change that: ${promote}`
  return [oneLine(`model ${model.name} v${model.version} ${state}`)]
}
