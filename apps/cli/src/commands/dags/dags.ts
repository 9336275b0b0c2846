import type { DagSummaryView, DagView, ListedDagView } from '@celeriac/contracts/http'
import { printJson, printResult, type AddCommands, type RemoteFlags } from '../../cli.ts'
import { connect, loadTeam } from '../../client/connect.ts'
import { defineClientCommand, defineCommand } from '../../define-command.ts'
import type { Io } from '../../io.ts'
import { algorithmColumn } from '../../output/algorithm-name.ts'
import { describeOrigin, describeReplacement } from '../../output/dag-versions.ts'
import { localTime } from '../../output/duration.ts'
import { legible } from '../../output/legible.ts'
import { planTable } from '../../output/plan-table.ts'
import { problemLines } from '../../output/problem-lines.ts'
import { documentScheduleLine } from '../../output/schedule-tables.ts'
import { renderTable, type Column } from '../../output/table.ts'
import { syntaxOption, withTarget } from '../../project/targets.ts'
import { submitDocument } from '../../steps/submit-document.ts'
import { addHistoryCommands } from './dag-history.ts'
import { addLifeCycleCommands } from './dag-life-cycle.ts'
import { shellWord } from './new-file.ts'
import { withPage, type PageFlags, paramOption, poolOption, priorityOption, wholeNumber } from '../options.ts'
import { selectionOf, withSelection } from '../runs/selection-options.ts'
import { showSubmittedRun, type SubmitFlags } from '../runs/runs.ts'
import { tagOption } from '../runs/tag-option.ts'
import { teamColumn } from '../../output/team-column.ts'

interface VersionFlags extends RemoteFlags {
  readonly version?: number
}

interface RegisterFlags extends RemoteFlags {
  readonly name?: string
  readonly comment?: string
  readonly baseVersion?: number
}

interface ListFlags extends PageFlags {
  readonly search?: string
  readonly tag?: string
  readonly owner?: string
  readonly project?: string
  readonly archived?: boolean
}

const dagArgument = ['<dag>', 'name or id of the DAG'] as const

export const dagCommands: AddCommands = (program, cli) => {
  const { io } = cli
  const dags = defineCommand(program, 'dags', { group: 'Runs' })
    .description('published DAGs: list, show, register, run, rename, archive and more')
    .examples('celeriac dags list')

  withPage(defineClientCommand(dags, 'list', { json: 'dagPage' }))
    .description('list DAGs with their newest version, newest first')
    .examples('celeriac dags list -n 10')
    .option('--search <text>', 'only DAGs whose name contains this text')
    .option('--tag <tag>', 'only DAGs with this tag')
    .option('--owner <owner>', 'only DAGs with this owner')
    .option('--project <name>', 'only DAGs that this project applies')
    .option('--archived', 'list the archived DAGs instead')
    .action(async ({ limit, cursor, search, tag, owner, project, archived, ...flags }: ListFlags) => {
      const client = await connect(flags)
      const team = await loadTeam(flags)
      const page = await client.listDags({ team, limit, cursor, search, tag, owner, project, archived })
      const isFiltered = (tag ?? owner ?? project ?? archived) !== undefined
      printResult(
        io,
        flags,
        page,
        () =>
          dagTable(page.items, io, labelColumns) ||
          (isFiltered ? 'no DAGs match' : 'no DAGs; add one with celeriac dags register FILE'),
      )
    })

  withPage(defineClientCommand(dags, 'versions', { json: 'dagVersionPage' }))
    .description('list the versions of a DAG, newest first')
    .examples('celeriac dags versions credit')
    .argument(...dagArgument)
    .action(async (name: string, { limit, cursor, ...flags }: PageFlags) => {
      const client = await connect(flags)
      const page = await client.listDagVersions(name, { limit, cursor })
      printResult(io, flags, page, () => dagTable(page.items, io, versionColumns))
    })

  defineClientCommand(dags, 'show', { json: 'dag' })
    .description("show a DAG's operators and their dependencies")
    .examples('celeriac dags show credit', 'celeriac dags show credit --version 2 --source > credit.yaml')
    .argument(...dagArgument)
    .option('--version <number>', 'an earlier version', wholeNumber)
    .option('--source', 'print only the document, as it was submitted')
    .action(async (name: string, flags: VersionFlags & { readonly source?: boolean }) => {
      const client = await connect(flags)
      const { version } = flags
      const dag = await (version === undefined ? client.getDag(name) : client.getDagVersion(name, version))
      if (flags.json === true) printJson(io, dag)
      else if (flags.source === true) io.out(dag.source.trimEnd())
      else
        io.out(
          [dagTable([dag], io, versionColumns), describeDag(dag), operatorTable(dag, io)]
            .filter(Boolean)
            .join('\n\n'),
        )
    })

  defineClientCommand(dags, 'pull', { json: 'pulledDag' })
    .description("write a DAG's document and the files of its Python operators to a folder")
    .examples('celeriac dags pull credit credit-project')
    .argument(...dagArgument)
    .argument('<folder>', 'a new or empty folder')
    .option('--version <number>', 'an earlier version', wholeNumber)
    .action(async (name: string, folder: string, flags: VersionFlags) => {
      const client = await connect(flags)
      const { version } = flags
      const dag = await (version === undefined ? client.getDag(name) : client.getDagVersion(name, version))
      const { pullDag } = await import('../../steps/pull-dag.ts')
      const pulled = await pullDag(dag, folder, client)
      printResult(io, flags, pulled, () => [
        ...[pulled.document, ...pulled.files].map((file) => `wrote ${file}`),
        ...pulled.notes.map((note) => `note: ${note}`),
        `submit changes with: celeriac dags register ${shellWord(pulled.document)} --name ${shellWord(dag.name)}`,
      ])
    })

  withTarget(defineClientCommand(dags, 'register', { json: 'registeredDag' }))
    .addOption(syntaxOption())
    .description('publish a DAG document without running it; unchanged content creates no new version')
    .examples('celeriac dags register examples/demo.yaml')
    .argument('<file>', 'YAML or JSON document, or Python file with a @dag; - reads standard input')
    .option('--name <name>', 'name of the DAG (default: from the document)')
    .option('--comment <text>', 'why you publish it; shown in the list of versions')
    .option(
      '--base-version <number>',
      'fail unless this is still the newest version; 0 requires a new DAG',
      wholeNumber,
    )
    .action(async (file: string, flags: RegisterFlags) => {
      const client = await connect(flags)
      const query = { name: flags.name, base_version: flags.baseVersion, comment: flags.comment }
      const registered = await submitDocument(file, { client, io, flags }, (document, source) =>
        client.registerDag(document, query, { origin: { kind: 'file', ...source } }),
      )
      if (flags.json === true) {
        printJson(io, registered)
        return
      }
      for (const line of problemLines(registered.warnings, file, io)) io.err(line)
      const schedule = documentScheduleLine(registered.schedule)
      if (schedule !== null) io.err(schedule)
      const { name, version, is_new: isNew, replaced } = registered
      if (replaced) io.err(`${name} is ${describeReplacement(version, replaced)}`)
      for (const each of registered.changed_schedules ?? []) io.err(`schedule ${each} now runs v${version}`)
      io.out(`${name} v${version}${isNew || replaced ? '' : ' (unchanged)'}`)
      io.out(`run it with: celeriac dags run ${name}`)
    })

  withSelection(defineClientCommand(dags, 'run', { json: 'submittedRun' }))
    .description('run a published DAG')
    .commonOptions('--watch', '--param', '--version', '--dry-run', '--no-cache')
    .examples(
      'celeriac dags run credit --watch',
      'celeriac dags run credit --from train --plan',
      'celeriac dags run credit --version 2 --json',
    )
    .jsonWith('--plan', 'runPlan')
    .jsonWith('--watch', 'run', 'The finished run.')
    .argument(...dagArgument)
    .option('--version <number>', 'an earlier version (default: the newest)', wholeNumber)
    .option('-w, --watch', 'follow the run until it finishes; exit code 1 unless it succeeds')
    .addOption(paramOption())
    .addOption(poolOption())
    .addOption(priorityOption())
    .addOption(tagOption())
    .option('--idempotency-key <key>', 'submitting again with the same key starts nothing new')
    .action(async (name: string, flags: VersionFlags & SubmitFlags) => {
      const client = await connect(flags)
      const body = { version: flags.version, parameters: flags.param, ...(await selectionOf(client, flags)) }
      if (flags.plan === true) {
        const plan = await client.planDagRun(name, body)
        printResult(io, flags, plan, () => planTable(plan, io))
        return
      }
      const { pool, priority, idempotencyKey } = flags
      const submitted = await client.runDag(name, { ...body, pool, priority }, { idempotencyKey })
      for (const { message } of flags.json === true ? [] : submitted.warnings) io.err(`warning: ${message}`)
      await showSubmittedRun(client, submitted, cli, flags)
    })

  addHistoryCommands(dags, cli)
  addLifeCycleCommands(dags, cli)
}

const labelColumns: readonly Column<ListedDagView>[] = [
  { title: 'owner', value: (dag) => dag.owner ?? '', shrinksTo: 10 },
  { title: 'tags', value: (dag) => dag.tags?.join(', ') ?? '', shrinksTo: 10 },
  {
    title: 'description',
    value: (dag) => dag.description?.split('\n')[0] ?? '',
    shrinksTo: 20,
    isOptional: true,
  },
]

const versionColumns: readonly Column<DagSummaryView>[] = [
  {
    title: 'state',
    value: (dag) => (dag.is_live === true ? 'live' : dag.publications?.length === 0 ? 'draft' : ''),
  },
  { title: 'author', value: (dag) => dag.publications?.at(-1)?.by ?? dag.author ?? '', shrinksTo: 12 },
  { title: 'source', value: (dag) => (dag.origin ? describeOrigin(dag.origin) : ''), shrinksTo: 30 },
  { title: 'comment', value: (dag) => dag.publications?.at(-1)?.comment ?? '', shrinksTo: 20 },
]

function describeDag(dag: DagView): string {
  const facts = Object.entries({
    owner: dag.owner,
    tags: dag.tags?.join(', '),
    project: dag.project,
    'former names': dag.former_names?.join(', '),
    archived: dag.archived && `${localTime(dag.archived.at)} by ${dag.archived.by}`,
  }).flatMap(([name, value]) => (value === undefined ? [] : `${name}: ${value}`))
  return [...(dag.description?.split('\n') ?? []), ...facts].map((line) => legible(line)).join('\n')
}

/** A column of `more` is left out if all its cells are empty. */
const dagTable = <Row extends DagSummaryView>(
  dags: readonly Row[],
  io: Io,
  more: readonly Column<Row>[],
): string =>
  renderTable<Row>(
    [
      { title: 'dag', value: (dag) => dag.name, shrinksTo: 12 },
      { title: 'version', align: 'right', value: (dag) => String(dag.version) },
      { title: 'registered', value: (dag) => localTime(dag.created_at), shrinksTo: 10 },
      { title: 'id', value: (dag) => dag.id, shrinksTo: 8 },
      ...teamColumn(dags),
      ...more
        .filter(({ value }) => dags.some((dag) => value(dag) !== ''))
        .map((column) => ({ ...column, shrinksFirst: true })),
    ],
    dags,
    io,
  )

const operatorTable = ({ operators }: DagView, io: Io): string =>
  renderTable<DagView['operators'][number]>(
    [
      { title: 'operator', value: (operator) => operator.id, shrinksTo: 12 },
      algorithmColumn((operator) => operator.task?.name ?? operator.algo_name),
      { title: 'executor', value: (operator) => operator.executor, shrinksTo: 7 },
      { title: 'waits for', value: (operator) => operator.upstream.join(', '), shrinksTo: 12 },
    ],
    operators,
    io,
  )
