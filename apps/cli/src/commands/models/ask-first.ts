/** On a terminal, the user decides before a model is replaced by one that predicts something else, or is clearly worse. */
import type { Client } from '@celeriac/client'
import { askFirstHeader, type RunView } from '@celeriac/contracts/http'
import { candidateAlias, shellWord } from '@celeriac/core'
import type { RemoteFlags } from '../../cli.ts'
import { askYesOrNo } from '../../client/confirm.ts'
import { isTyped } from '../../client/read-secret.ts'
import type { Io } from '../../io.ts'
import { heldVersionLines } from '../../output/backfill-lines.ts'
import { oneLine } from '../../output/legible.ts'

export const canAsk = ({ json }: RemoteFlags): boolean => json !== true && isTyped() && process.stderr.isTTY

/** For the request that starts a run. Nobody could answer unless the command follows that run. */
export const askFirstHeaders = (flags: RemoteFlags, isFollowed = true): Record<string, string> =>
  isFollowed && canAsk(flags) ? { [askFirstHeader]: '1' } : {}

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

/** Asks about each version that waits for consent, and explains those that stay held. Print the run's warnings first. */
export async function settleHeldVersions(
  client: Client,
  run: RunView,
  flags: RemoteFlags,
  io: Io,
): Promise<void> {
  for (const held of run.held_versions ?? []) {
    const { model, version, alias } = held
    if (
      held.needs_consent &&
      canAsk(flags) &&
      (await askYesOrNo(oneLine(`serve ${model} v${version} anyway`)))
    ) {
      await client.setModelAlias(model, alias ?? candidateAlias, { version }, {})
      io.out(`to go back: celeriac models rollback ${shellWord(model)}`)
    } else for (const line of heldVersionLines({ ...run, held_versions: [held] })) io.out(line)
  }
}
