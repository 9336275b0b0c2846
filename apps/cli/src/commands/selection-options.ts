import type { SelectionRequest } from '@celeriac/contracts/http'
import { Option, type Command } from 'commander'
import type { ApiClient } from '../client/api-client.ts'
import { runIdOf } from '../client/run-reference.ts'

export interface SelectionFlags extends SelectionRequest {
  readonly plan?: boolean
}

const collect = (id: string, earlier: readonly string[] = []): string[] => [...earlier, id]

export const withSelection = (command: Command): Command =>
  command
    .option('--from <operator>', 'run it and all that follows it; may be repeated', collect)
    .option('--to <operator>', 'run it and all that leads to it; may be repeated', collect)
    .addOption(
      new Option('--only <operator>', 'run it alone; may be repeated')
        .argParser(collect)
        .conflicts(['from', 'to']),
    )
    .option('--reuse <run>', 'the run that gives the outputs upstream (default: the newest that fits)')
    .option('--no-cache', 'compute everything anew, and replace what the cache holds')
    .addOption(
      new Option('--plan', 'show what would run and what would be taken; start nothing').conflicts('watch'),
    )

/** What was not asked for is left out, so that the request also suits a server without these fields. */
export const selectionOf = async (client: ApiClient, { from, to, only, reuse, cache }: SelectionFlags) => ({
  ...(from && { from }),
  ...(to && { to }),
  ...(only && { only }),
  ...(reuse !== undefined && { reuse: await runIdOf(client, reuse) }),
  ...(cache === false && { cache }),
})
