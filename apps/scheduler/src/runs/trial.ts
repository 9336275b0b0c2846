import type { SelectionRequest } from '@celeriac/contracts'
import type { RunOrigin } from '@celeriac/core'

/** A dry run is always a draft, so it publishes nothing, notifies nobody and starts no followers. */
export const trialOf = ({
  draft,
  dry_run: isDryRun,
}: SelectionRequest): Pick<RunOrigin, 'isDraft' | 'isDryRun'> =>
  isDryRun === true ? { isDraft: true, isDryRun } : draft === true ? { isDraft: true } : {}
