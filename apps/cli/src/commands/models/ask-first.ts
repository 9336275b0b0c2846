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
