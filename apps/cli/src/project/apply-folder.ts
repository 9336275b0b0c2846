import type { Client } from '@celeriac/client'
import type { ApplyResultView } from '@celeriac/contracts/http'
import { existsSync } from 'node:fs'
import { join, relative, resolve } from 'node:path'
import type { RemoteFlags } from '../cli.ts'
import { toFault, usageFault } from '../cli-fault.ts'
import { shellWord } from '../commands/dags/new-file.ts'
import type { Io } from '../io.ts'
import type { AppliedFolder } from '../json-schemas.ts'
import { legible } from '../output/legible.ts'
import { compareBundles } from '../steps/compare-bundles.ts'
import { bindDataFiles } from '../steps/data-files.ts'
import { listChanges } from './changed-operators.ts'
import { checkCode } from './check-code.ts'
import { isExcluded, pathWithin } from './find-files.ts'
import { identifyFolder, readCommit } from './git-source.ts'
import { loadFolder, type FolderOptions } from './load-folder.ts'
import { fileError, inFile, isError, sortProblems, type FileProblem, type LoadedDag } from './loaded-dags.ts'
import type { Project } from './project-file.ts'
import { omitSilencedBy } from './silenced-problems.ts'
import { projectFileName } from './targets.ts'

export interface ApplyFlags extends RemoteFlags {
  readonly dryRun?: boolean
  readonly prune?: boolean
  readonly strict?: boolean
  readonly force?: boolean
  readonly syntaxCheck: boolean
}

/** An apply may have to wait for another one. */
const applyTimeoutMs = 15 * 60_000

/** Plans first, so that nothing is uploaded or changed unless both this machine and the server accept every file. */
export async function applyFolder(
  folder: string,
  { dryRun = false, prune = false, strict = false, force = false, syntaxCheck, ...remoteFlags }: ApplyFlags,
  options: FolderOptions & { readonly client: Client; readonly io: Io },
): Promise<AppliedFolder> {
  const { client, project, target, progress } = options
  const root = project?.root ?? resolve(folder)
  const isWhole = root === resolve(folder)
  if (prune && !isWhole)
    throw usageFault(
      `--prune needs the whole project, and ${folder} is only a part of it; apply ${relative('.', root) || '.'}`,
    )
  const commit = await readCommit(root)
  const { dags: loaded, problems: unloaded } = await loadFolder(folder, options)
  const dags = [...loaded]
  if (dags.length + unloaded.length === 0)
    throw usageFault(
      `${folder} holds no DAG, so nothing was changed; name the folder that has the DAGs or their ${projectFileName}, or remove a last DAG with celeriac dags archive`,
    )
  const doubted = dags.flatMap(({ file, text, problems }) => inFile(file, omitSilencedBy(text, problems)))
  const unsendable = [...unloaded, ...doubted]
  const local = [...unsendable, ...(syntaxCheck ? await checkCode(dags) : [])]
  const shown = (file: string): string => join(folder, relative(folder, join(root, file)))
  let changes: Awaited<ReturnType<typeof listChanges>> = new Map()
  const conclude = (result: ApplyResultView): AppliedFolder => {
    const remote = result.problems.map((problem) => {
      const dag = dags[problem.document ?? -1]
      const file = dag?.file ?? problem.file ?? (problem.dag === null ? '' : `DAG ${problem.dag}`)
      return { ...problem, ...dag?.relocate([problem])[0], file }
    })
    return {
      valid: result.valid && !local.some((problem) => strict || isError(problem)),
      applied: result.applied,
      dags: result.dags
        .filter(({ change }) => isWhole || change !== 'orphaned')
        .map((dag) => ({ ...dag, ...changes.get(dag.name) })),
      problems: sortProblems([...local.map((each) => ({ ...each, document: null, dag: null })), ...remote]),
    }
  }
  // To the server, a broken file would look as if it had left the folder.
  if (unsendable.some(isError)) return conclude({ valid: false, applied: false, dags: [], problems: [] })
  const request = {
    project: project?.name ?? (await identifyFolder(root)),
    target: target?.name,
    commit,
    prune,
    strict,
    force,
  }
  progress(`checking ${dags.length} DAG${dags.length === 1 ? '' : 's'} of ${request.project} on the server`)
  const imports = dags
    .flatMap(({ bundles }) => [...bundles].map(([id, bundle]) => [id, bundle.imports] as const))
    .filter(([, names]) => names.length > 0)
  const send = async (more: { dry_run: boolean; force?: boolean }): Promise<ApplyResultView> => {
    for (const [index, dag] of dags.entries())
      dags[index] = await bindDataFiles(
        dag,
        client,
        { ...remoteFlags, plan: more.dry_run },
        options.io,
        `celeriac apply ${shellWord(folder)}`,
      )
    const documents = dags.map(({ text, file }) => ({ source: text, file: pathWithin(root, file) }))
    const needed = imports.length === 0 ? {} : { imports: Object.fromEntries(imports) }
    return client.applyDags({ ...request, documents, ...more, ...needed }, { timeoutMs: applyTimeoutMs })
  }
  const plan = await send({ dry_run: true })
  const doubts = plan.valid ? findDoubtfulPruning(plan, shown, project) : []
  if (!force) local.push(...doubts)
  else if (plan.valid) {
    const { problems } = await send({ dry_run: true, force: false })
    for (const { message } of [...problems, ...doubts].filter(isError))
      progress(`--force overrides: ${legible(message)}`)
  }
  const changed = plan.dags.flatMap(({ change, document }) =>
    change === 'unchanged' ? [] : (dags[document ?? -1] ?? []),
  )
  if (conclude(plan).valid) local.push(...(await checkBundleChanges(changed, options)))
  if (conclude(plan).valid) changes = await listChanges(plan.dags, dags, client)
  if (dryRun || !conclude(plan).valid) return conclude(plan)
  await uploadBundles(changed, options)
  try {
    return conclude(await send({ dry_run: false }))
  } catch (thrown) {
    const fault = toFault(thrown)
    const hint = 'the server has applied either everything or nothing; it is safe to apply again'
    throw fault.reason === 'unavailable' ? Object.assign(fault, { hint }) : fault
  }
}

/** The plan's own list of changes names the added modules. */
async function checkBundleChanges(
  dags: readonly LoadedDag[],
  { client, progress }: FolderOptions & { readonly client: Client },
): Promise<FileProblem[]> {
  const found: FileProblem[] = []
  for (const dag of dags.filter(({ bundles }) => bundles.size > 0)) {
    const { problems, newVariables } = await compareBundles(dag, client)
    found.push(...inFile(dag.file, problems))
    for (const line of newVariables) progress(legible(`${dag.file}: ${line}`))
  }
  return found
}

async function uploadBundles(
  dags: readonly LoadedDag[],
  { client, progress }: FolderOptions & { readonly client: Client },
): Promise<void> {
  const bundles = new Map(dags.flatMap((dag) => [...dag.bundles]))
  if (bundles.size > 0)
    progress(`uploading the code of ${bundles.size} operator${bundles.size === 1 ? '' : 's'}`)
  for (const { files } of bundles.values()) await client.uploadBundle({ files })
}

function findDoubtfulPruning(
  { dags }: ApplyResultView,
  shown: (file: string) => string,
  project: Project | null,
): FileProblem[] {
  const archived = dags.filter(({ change }) => change === 'archived')
  const kept = dags.filter(({ change }) => change !== 'archived')
  // A project file that was copied into another repository has the name of its original.
  if (project !== null && archived.length > 0 && kept.every(({ change }) => change === 'new')) {
    const message = `this folder has none of the DAGs that the project ${project.name} has on the server; if it is another project, change its name, and otherwise pass --force`
    return [fileError(shown(projectFileName), 'invalid_value', message)]
  }
  return archived.flatMap(({ name, file }) => {
    if (file === null || kept.some((each) => each.file === file)) return []
    if (!existsSync(shown(file)) || isExcluded(shown(file), project)) return []
    const message = `this file held the DAG ${name}, and now none is found in it; fix it, delete it, or pass --force to archive the DAG`
    return [fileError(shown(file), 'unloadable_file', message)]
  })
}
