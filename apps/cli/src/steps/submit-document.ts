import type { Client } from '@celeriac/client'
import type { DagOriginView, ProblemView } from '@celeriac/contracts'
import { CliFault, toFault, usageFault } from '../cli-fault.ts'
import { shellWord } from '../commands/dags/new-file.ts'
import { readInput } from '../commands/read-input.ts'
import type { Io } from '../io.ts'
import { legible } from '../output/legible.ts'
import { isError, mayHoldCode, type LoadedDag } from '../project/loaded-dags.ts'
import type { Target } from '../project/project-file.ts'
import { findTarget, isFolder, type TargetFlags } from '../project/targets.ts'
import type { PackedDocument } from './pack-document.ts'

/** Packs the files that a document's operators name. Other documents do not pay for loading the parser. */
export async function packSteps(text: string, file: string): Promise<PackedDocument> {
  if (!/python|folder|(execute|check)_sql/.test(text))
    return { text, bundles: new Map(), problems: [], relocate: (found) => found }
  const { packDocument } = await import('./pack-document.ts')
  return packDocument(text, file)
}

/** Reads a document, `FILE.py` or `FILE.py:NAME` as a server gets it. */
export async function loadFile(file: string, target: Target | null, io: Io): Promise<LoadedDag> {
  const packed = await packFile(file, target, io)
  if (target === null) return { ...packed, file }
  const { fillTarget } = await import('../project/fill-variables.ts')
  return { ...fillTarget(packed, target), file }
}

async function packFile(file: string, target: Target | null, io: Io): Promise<PackedDocument> {
  if (/\.py(?::[\w-]+)?$/.test(file))
    return (await import('./compile-python-dag.ts')).compilePythonDag(file, target, io)
  const text = await readInput(file)
  if (target === null) return packSteps(text, file)
  return (await import('./pack-document.ts')).packDocument(text, file, { hasUnixLines: true })
}

export interface Submission {
  readonly client: Client
  readonly io: Io
  readonly flags: TargetFlags & {
    readonly syntaxCheck?: boolean
    readonly json?: boolean
    readonly plan?: boolean
    readonly draft?: boolean | undefined
    readonly dryRun?: boolean | undefined
    readonly name?: string | undefined
  }
}

const mostListed = 8

/** Reads a document, uploads its data files and the files of its steps, and sends it. Problems refer to the lines of the user's file. */
export async function submitDocument<Answer extends object>(
  file: string,
  { client, io, flags }: Submission,
  send: (
    document: string,
    source: Omit<DagOriginView, 'kind'>,
  ) => Promise<Answer & { readonly warnings?: readonly ProblemView[] }>,
): Promise<Answer> {
  if (isFolder(file))
    throw usageFault(`${file} is a folder; publish its DAGs with: celeriac apply ${shellWord(file)}`)
  const target = await findTarget(file, flags)
  const loaded = await loadFile(file, target, io)
  const mayNameData = loaded.text.includes('read_file') && /\b(path|uri)\b/.test(loaded.text)
  const dag = mayNameData
    ? await (await import('./data-files.ts')).uploadDataFiles(loaded, client, flags, io)
    : loaded
  const { text, bundles, relocate } = dag
  const problems = text.includes('silence')
    ? (await import('../project/silenced-problems.ts')).omitSilencedBy(text, dag.problems)
    : [...dag.problems]
  if (flags.syntaxCheck === true && mayHoldCode(dag))
    problems.push(...(await (await import('../project/check-code.ts')).warnOfCode([dag])))
  const isPublished = flags.plan !== true && flags.draft !== true && flags.dryRun !== true
  if (isPublished && bundles.size > 0 && !problems.some(isError)) {
    const changes = await (await import('./compare-bundles.ts')).compareBundles(dag, client, flags.name)
    problems.push(...changes.problems)
    if (flags.json !== true)
      for (const line of [...changes.addedModules, ...changes.newVariables]) io.err(legible(line))
  }
  if (problems.some(isError)) {
    const isUnpackable = problems.some(({ code }) => code === 'unpackable_file')
    const message = isUnpackable
      ? 'the files of an operator cannot be packed'
      : 'the DAG document has problems'
    throw Object.assign(new CliFault('invalid', message, { problems }), { file })
  }
  try {
    // A plan stores nothing, and needs only the hashes.
    for (const { operator, files } of flags.plan === true ? [] : bundles.values()) {
      const paths = Object.keys(files)
      const more = paths.length > mostListed ? ` and ${paths.length - mostListed} more` : ''
      if (flags.json !== true)
        io.err(`${operator}: uploading ${paths.slice(0, mostListed).join(', ')}${more}`)
      await client.uploadBundle({ files })
    }
    const { describeSource } = await import('../project/git-source.ts')
    const answer = await send(text, {
      ...(await describeSource(file)),
      ...(target?.name !== undefined && { project: target.project, target: target.name }),
    })
    return answer.warnings === undefined
      ? answer
      : { ...answer, warnings: [...problems, ...relocate(answer.warnings)] }
  } catch (thrown) {
    const fault = toFault(thrown)
    throw Object.assign(fault, { file, problems: relocate(fault.problems) })
  }
}
