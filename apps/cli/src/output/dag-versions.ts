import type { DagOriginView, ReplacedVersionView } from '@celeriac/contracts/http'

/** For example `v2`. An unnumbered draft has a negative version. */
export const describeVersion = (version: number): string =>
  version < 0 ? `draft ${-version}` : `v${version}`

/** For example `dags/sales.py at 1a2b3c4d`, or `console`. */
export function describeOrigin({ kind, file, commit }: DagOriginView): string {
  const short = commit?.replace(/^([\da-f]{8})[\da-f]{32,}/, '$1')
  return `${file ?? kind}${short === undefined ? '' : ` at ${short}`}`
}

/** For example `now v1, was v2 by risk-editor (console)`. */
export function describeReplacement(version: number, replaced: ReplacedVersionView): string {
  const by = replaced.author === undefined ? '' : ` by ${replaced.author}`
  const from = replaced.origin === undefined ? '' : ` (${describeOrigin(replaced.origin)})`
  return `now v${version}, was v${replaced.version}${by}${from}`
}
