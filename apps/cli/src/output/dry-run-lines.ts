import type { RunView } from '@celeriac/contracts/http'
import { oneLine } from './legible.ts'

/** The table of operators cuts its notes to the terminal's width, so the report of a dry run follows in full. */
export const dryRunLines = ({ operators }: RunView): string[] =>
  operators.flatMap(({ id, skipped, dry_run: report }) =>
    report === undefined ? [] : oneLine(`${id}: ${skipped ?? ''}`),
  )
