import type { AppliedDagView } from '@celeriac/contracts/http'
import type { Io, Style } from '../io.ts'
import type { AppliedFolder, ChangedOperator } from '../json-schemas.ts'
import { describeReplacement } from './dag-versions.ts'
import { legible } from './legible.ts'
import { problemCount, problemLines } from './problem-lines.ts'
import { documentScheduleLine } from './schedule-tables.ts'

const looks: Readonly<Record<AppliedDagView['change'], readonly [sign: string, style: Style, word: string]>> =
  {
    new: ['+', 'green', 'new'],
    restored: ['+', 'green', 'restored'],
    changed: ['~', 'yellow', 'changed'],
    rolled_back: ['~', 'yellow', 'rolled back'],
    archived: ['-', 'red', 'archived'],
    orphaned: ['?', 'dim', 'no longer in the folder'],
    unchanged: ['=', 'dim', 'unchanged'],
  }

/** The problems, the plan and a summary. Unchanged DAGs are only counted. */
export function applyLines({ valid, applied, dags, problems }: AppliedFolder, io: Io): string[] {
  const found = problemLines(problems, '', io)
  if (!valid) return [...found, `${io.paint('red', '✗ nothing was changed')}: ${problemCount(problems)}`]
  const groups = Object.entries(looks)
    .map(([change, [, , word]]) => ({ word, members: dags.filter((dag) => dag.change === change) }))
    .filter(({ members }) => members.length > 0)
  const counts = groups.map(({ word, members }) => `${members.length} ${word}`).join(', ')
  return [
    ...found,
    ...groups.flatMap(({ members }) => members.flatMap((dag) => dagLines(dag, io))),
    applied ? `${io.paint('green', '✓ applied')}: ${counts}` : `plan: ${counts}; nothing was changed`,
  ]
}

function dagLines(dag: AppliedFolder['dags'][number], io: Io): string[] {
  const { name, file, change, version, replaced } = dag
  const notes = [
    operatorLines(dag.operators ?? []),
    documentScheduleLine(dag.schedule) ?? [],
    (dag.changed_schedules ?? []).map((each) => `schedule ${each} now runs v${version}`),
    (dag.disabled_schedules ?? []).map((each) => `schedule ${each} disabled`),
    (dag.enabled_schedules ?? []).map((each) => `schedule ${each} enabled`),
  ].flat()
  if (change === 'unchanged' && notes.length === 0) return []
  const [sign, style, word] = looks[change]
  const versions = replaced === undefined ? `v${version}` : describeReplacement(version, replaced)
  const rest = `${file === null ? '' : ` (${file})`}: ${word}${change === 'orphaned' ? '; --prune archives it' : `, ${versions}`}`
  return [
    io.paint(style, `${sign} ${legible(name)}`) + legible(rest),
    ...notes.map((note) => `    ${legible(note)}`),
  ]
}

const mostListed = 10
const listSome = (names: readonly string[]): string =>
  names.slice(0, mostListed).join(', ') +
  (names.length > mostListed ? ` and ${names.length - mostListed} more` : '')

/** Operators with the same change share a line, because one edit of a shared file reaches many. */
function operatorLines(operators: readonly ChangedOperator[]): string[] {
  const idsByChange = new Map<string, string[]>()
  for (const { id, change, files, is_moved: isMoved } of operators) {
    const paths = files.map((file) =>
      file.change === 'changed' ? file.path : `${file.path} (${file.change})`,
    )
    const edit = paths.length === 0 ? change : `${change}: ${listSome(paths)}`
    const text = isMoved ? 'only moved to other lines' : edit
    const ids = idsByChange.get(text) ?? []
    ids.push(id)
    idsByChange.set(text, ids)
  }
  return [...idsByChange].map(([text, ids]) => `${listSome(ids)} ${text}`)
}
