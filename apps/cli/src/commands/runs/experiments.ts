import { mergeExperimentPages, type Client, type QueryOf } from '@celeriac/client'
import type { ExperimentPageView, ExperimentView, RunAnnotationsView } from '@celeriac/contracts/http'
import { groupByLabel, measuredLabel, runStates, type RunState } from '@celeriac/core'
import { Option } from 'commander'
import { printResult, type AddCommands, type RemoteFlags } from '../../cli.ts'
import { CliFault } from '../../cli-fault.ts'
import { connectOrStart } from '../../client/with-platform.ts'
import { runArgument, runIdOf } from '../../client/run-reference.ts'
import { defineClientCommand } from '../../define-command.ts'
import type { Io } from '../../io.ts'
import { oneLine } from '../../output/legible.ts'
import { dagColumn, tagColumn } from '../../output/run-table.ts'
import { signColumn } from '../../output/state-style.ts'
import { renderTable } from '../../output/table.ts'
import { collect } from '../../setting-options.ts'
import { wholeNumber, type PageFlags } from '../options.ts'
import { collectTag, tagOption } from './tag-option.ts'

interface ExperimentFlags extends PageFlags {
  readonly dag?: string
  readonly tag?: string[]
  readonly state?: RunState
  readonly sort?: string
  readonly column?: string[]
}

export const experimentCommands: AddCommands = (program, cli) => {
  const { io } = cli
  defineClientCommand(program, 'experiments', { group: 'Runs', json: 'experimentPage' })
    .description('list runs with their metrics, and the parameters in which they differ')
    .firstScreen(6.5, 'compare the metrics of runs')
    .examples('celeriac experiments --dag credit --sort auc', 'celeriac experiments --tag baseline --json')
    .option('--dag <dag>', 'only runs of this DAG, or of all whose name contains this text')
    .addOption(tagOption('only runs with this tag'))
    .addOption(new Option('--state <state>', 'only runs in this state').choices([...runStates]))
    .option('--sort <column>', 'sort all matching runs by this column, best or lowest first')
    .option('--column <column>', 'show this metric or parameter; repeatable', collect)
    .option('-n, --limit <count>', 'maximum number to list', wholeNumber, 20)
    .option('--cursor <cursor>', 'continue from this cursor (next_cursor in --json output)')
    .action(async (flags: ExperimentFlags) => {
      const client = await connectOrStart(flags, cli)
      const { dag, tag, state, cursor, sort, limit } = flags
      const query = { dag_search: dag, tag, state, cursor }
      const page = await (sort === undefined
        ? client.listExperiments({ ...query, limit })
        : readAllRuns(client, query))
      const items = sort === undefined ? page.items : sortRuns(page, sort, limit, io)
      printResult(io, flags, { ...page, items }, () => experimentTable({ ...page, items }, flags, io))
      if (sort !== undefined && page.next_cursor !== null)
        io.err(`only ${page.items.length} runs were sorted; for older ones use --cursor ${page.next_cursor}`)
    })

  defineClientCommand(program, 'tag', { group: 'Runs', json: 'runAnnotations' })
    .description('add tags to a run, remove them, or show its tags and its note')
    .examples('celeriac tag latest baseline', 'celeriac tag latest --remove baseline')
    .argument(...runArgument)
    .argument('[tags...]', 'tags to add', collectTag)
    .option('--remove <tag>', 'remove this tag; repeatable', collectTag)
    .action(async (given: string, tags: string[] = [], flags: RemoteFlags & { remove?: string[] }) => {
      const client = await connectOrStart(flags, cli)
      const runId = await runIdOf(client, given)
      const annotations =
        tags.length === 0 && flags.remove === undefined
          ? await client.getRunAnnotations(runId)
          : await client.annotateRun(runId, { add_tags: tags, remove_tags: flags.remove })
      printResult(io, flags, annotations, () => annotationLines(annotations))
    })

  defineClientCommand(program, 'note', { group: 'Runs', json: 'runAnnotations' })
    .description('write the note of a run')
    .examples("celeriac note latest 'Without the age column'")
    .argument(...runArgument)
    .argument('<text>', 'replaces the note; an empty text removes it')
    .action(async (given: string, text: string, flags: RemoteFlags) => {
      const client = await connectOrStart(flags, cli)
      const annotations = await client.annotateRun(await runIdOf(client, given), { note: text || null })
      printResult(io, flags, annotations, () => annotationLines(annotations))
    })
}

/** Bounds the memory: all pages are held until they are merged. */
const mostPages = 100

async function readAllRuns(client: Client, query: QueryOf<'listExperiments'>): Promise<ExperimentPageView> {
  // Usually one page is enough, and nothing has to be merged.
  const first = await client.listExperiments(query)
  if (first.next_cursor === null) return first
  const pages: ExperimentPageView[] = []
  let { cursor } = query
  do {
    const page = await client.listExperiments({ ...query, mergeable: true, cursor })
    pages.push(page)
    cursor = page.next_cursor ?? undefined
  } while (cursor !== undefined && pages.length < mostPages)
  return mergeExperimentPages(pages)
}

const annotationLines = ({ tags, note }: RunAnnotationsView): string[] => [
  tags.length === 0 ? 'no tags' : `tags: ${tags.join(', ')}`,
  ...(note === null ? [] : [`note by ${note.by}: ${note.text}`]),
]

/** A parameter takes precedence over a metric of the same name, which is then written `metrics.NAME`. */
function findColumn({ metrics, parameters }: ExperimentPageView, name: string) {
  const parameter = parameters.find(({ key }) => name === key || name === `parameters.${key}`)
  const metric = parameter ? undefined : metrics.find(({ key }) => name === key || name === `metrics.${key}`)
  const key = (parameter ?? metric)?.key
  if (key === undefined) {
    const known = [...metrics, ...parameters].slice(0, 30).map((column) => column.key)
    throw new CliFault('usage', `these runs have no column ${name}`, { hint: `columns: ${known.join(', ')}` })
  }
  const read = (run: ExperimentView) => {
    const cells = metric === undefined ? run.parameters : run.metrics
    return Object.hasOwn(cells, key) ? cells[key] : undefined
  }
  const readLabel = (run: ExperimentView) => metric && measuredLabel(metric.name, run.positive_labels?.[key])
  return { read, readLabel, metric }
}

function sortRuns(page: ExperimentPageView, key: string, limit: number, io: Io): ExperimentView[] {
  if (page.items.length === 0) return []
  const { read, readLabel, metric } = findColumn(page, key)
  const sign = metric?.better === 'higher' ? -1 : 1
  const sorted = page.items.toSorted((one, other) => {
    const [a, b] = [read(one), read(other)]
    if (a === undefined || b === undefined) return Number(a === undefined) - Number(b === undefined)
    return typeof a === 'number' && typeof b === 'number'
      ? sign * (a - b)
      : String(a).localeCompare(String(b))
  })
  const groups = groupByLabel(sorted, readLabel)
  if (groups.length > 1)
    io.err(`${key} measures different positive labels, so the best runs of each are listed`)
  return groups.flatMap((group) => group.slice(0, limit))
}

const doubtColumn = {
  title: 'doubts',
  value: ({ doubts = [] }: ExperimentView) => doubts.join(', '),
  shrinksTo: 8,
}

function experimentTable(page: ExperimentPageView, { column, sort }: ExperimentFlags, io: Io): string {
  if (page.items.length === 0) return 'no runs'
  const usual = [...page.metrics.slice(0, 3), ...page.parameters.filter(({ differs }) => differs).slice(0, 2)]
  const keys = new Set([...(sort === undefined ? [] : [sort]), ...(column ?? usual.map(({ key }) => key))])
  const columns = [...keys].map((key) => {
    const { read, readLabel, metric } = findColumn(page, key)
    const value = (run: ExperimentView): string => {
      const cell = read(run)
      if (metric === undefined || typeof cell !== 'number')
        return cell === undefined ? '' : oneLine(String(cell))
      const [figure, label] = [Number.isInteger(cell) ? String(cell) : cell.toPrecision(4), readLabel(run)]
      return label === undefined ? figure : `${figure} (${oneLine(label)})`
    }
    return metric === undefined
      ? { title: key, value, shrinksTo: 6 }
      : { title: key, value, align: 'right' as const }
  })
  return renderTable<ExperimentView>(
    [
      signColumn(io),
      { title: 'run', value: (run) => run.id },
      dagColumn,
      ...columns,
      ...(page.items.some(({ doubts }) => doubts !== undefined) ? [doubtColumn] : []),
      tagColumn,
    ],
    page.items,
    io,
  )
}
