/** Reads all DAGs of a folder as a server gets them. */
import { defaultDagLimits, nodeAt, ProblemList, readYaml } from '@celeriac/dag'
import { readFileSync, realpathSync } from 'node:fs'
import { join, relative, resolve } from 'node:path'
import { toFault } from '../cli-fault.ts'
import { readInput } from '../commands/read-input.ts'
import type { Io } from '../io.ts'
import { packCompiled, type CompiledDag } from '../steps/compile-python-dag.ts'
import { packDocuments } from '../steps/pack-document.ts'
import { fillTarget } from './fill-variables.ts'
import { findFiles, isDagDocument } from './find-files.ts'
import { fileError, inFile, type FileProblem, type LoadedDag, type LoadedFiles } from './loaded-dags.ts'
import type { Project, Target } from './project-file.ts'
import { runPythonJob } from './python-jobs.ts'
import { omitSilencedBy } from './silenced-problems.ts'

export interface FolderOptions {
  readonly project: Project | null
  readonly target: Target | null
  readonly progress: Io['err']
}

type Compiled =
  | { readonly skipped: string }
  | { readonly started: string; readonly total: number }
  | { readonly file: string; readonly error: string; readonly at?: string; readonly line?: number }
  | ({ readonly file: string } & CompiledDag)

const isPython = (file: string): boolean => /\.py$/i.test(file)

export async function loadFolder(folder: string, options: FolderOptions): Promise<LoadedFiles> {
  const { project, target, progress } = options
  const shown = (file: string): string => join(folder, relative(folder, file))
  const files = await findFiles(folder, project)
  const [dags, problems]: [LoadedDag[], FileProblem[]] = [[], []]
  const documents: { text: string; file: string }[] = []
  for (const file of files.filter((each) => !isPython(each)).map(shown)) {
    try {
      if (await isDagDocument(file)) documents.push({ text: await readInput(file), file })
    } catch (thrown) {
      const { problems: found, message } = toFault(thrown)
      problems.push(
        ...(found.length > 0 ? inFile(file, found) : [fileError(file, 'unloadable_file', message)]),
      )
    }
  }
  for (const packed of await packDocuments(documents, { hasUnixLines: true }))
    dags.push({ ...(target === null ? packed : fillTarget(packed, target)), file: packed.file })
  let count = 0
  for await (const result of compileScripts(folder, files.filter(isPython), options)) {
    if ('started' in result) progress(`compiling ${shown(result.started)} (${++count} of ${result.total})`)
    else if ('skipped' in result)
      progress(
        `skipping ${shown(result.skipped)}, which holds tests; to apply its DAGs, add "# celeriac: dags"`,
      )
    else if ('error' in result)
      problems.push(fileError(shown(result.at ?? result.file), 'unloadable_file', result.error, result.line))
    else {
      const packed = packCompiled(result)
      dags.push({ ...(target === null ? packed : fillTarget(packed, target)), file: shown(result.file) })
      const doubts = warnOfCheckoutPath(result, shown(result.file), project?.root ?? resolve(folder))
      problems.push(...omitSilencedBy(packed.text, doubts))
    }
  }
  return { dags, problems: [...problems, ...checkNames(dags)] }
}

async function* compileScripts(
  folder: string,
  files: readonly string[],
  { project, target, progress }: FolderOptions,
) {
  if (files.length === 0) return
  const around =
    project === null || project.root === resolve(folder) ? [] : await findFiles(project.root, project)
  const helpers = around.filter((file) => isPython(file) && !files.includes(file))
  // A folder whose Python is only that of steps needs no interpreter.
  const mayDefine = (file: string): boolean => {
    const text = readFileSync(file, 'latin1').replaceAll('\0', '')
    return text.includes('celeriac') && /dag/i.test(text)
  }
  if (![...files, ...helpers].some(mayDefine)) return
  const { findDagCompiler } = await import('@celeriac/worker/python')
  yield* runPythonJob<Compiled>(await findDagCompiler(progress), 'compile', { files, helpers }, target)
}

function warnOfCheckoutPath({ source, bundles }: CompiledDag, file: string, root: string): FileProblem[] {
  const texts = [source, ...Object.values(bundles).flatMap(({ files }) => Object.values(files))]
  const words = texts.flatMap((text) => (typeof text === 'string' ? text.split(/['"\n]|: /) : []))
  const roots = [root, realpathSync(root)]
  if (!words.some((word) => roots.some((each) => `${word}/`.startsWith(`${each}/`)))) return []
  const message = `the DAG holds the path ${root}, which workers and other checkouts do not have; use __file__ inside the operator`
  return [{ ...fileError(file, 'differs_in_run', message), severity: 'warning' }]
}

/** Without a name, each change of a document would make another DAG. */
function checkNames(dags: readonly LoadedDag[]): FileProblem[] {
  const firstFiles = new Map<string, string>()
  return dags.flatMap(({ text, file, relocate }) => {
    const places = new ProblemList(text, defaultDagLimits.problems)
    const root = readYaml(text, defaultDagLimits, places)
    if (root === null) return []
    const path = [['name'], ['dag', 'name']].find((keys) => nodeAt(root, ...keys)?.value != null)
    if (path === undefined)
      return [fileError(file, 'missing_key', 'a DAG in a folder needs a name; add name at the top', 1)]
    const name = JSON.stringify(nodeAt(root, ...path)?.value)
    const first = firstFiles.get(name)
    firstFiles.set(name, first ?? file)
    if (first === undefined) return []
    places.locateIn(root)
    const problem = fileError(
      file,
      'duplicate_dag',
      `${first} also has a DAG named ${name}; rename one of them`,
    )
    return inFile(file, relocate([{ ...problem, ...places.locate(path) }]))
  })
}
