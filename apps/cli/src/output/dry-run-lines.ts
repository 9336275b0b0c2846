import type { RunView } from '@celeriac/contracts/http'
import { oneLine } from './legible.ts'

/** The table of operators cuts its notes to the terminal's width, so the report of a dry run follows in full. */
export const dryRunLines = ({ operators }: RunView): string[] =>
  operators.flatMap(({ id, skipped, dry_run: report }) => {
    if (report === undefined) return []
    // A sentence that had to be cut is followed by its params.
    const params = skipped?.endsWith('…') ? Object.entries(report.params ?? {}) : []
    return [
      `${id}: ${skipped ?? ''}`,
      ...params.map(([name, value]) => `    ${name}: ${JSON.stringify(value)}`),
    ].map((line) => oneLine(line))
  })
