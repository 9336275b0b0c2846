/** Uploads the data files that a document names by a relative path, because a worker cannot read them where they are. */
import type { Client } from '@celeriac/client'
import { datasetNameOf, readingOptionsSchema, type ProblemView } from '@celeriac/contracts/http'
import { isMapping } from '@celeriac/core'
import { defaultDagLimits, findRelativePath, nodeAt, ProblemList, readYaml } from '@celeriac/dag'
import { dirname, isAbsolute, join, relative } from 'node:path'
import type { RemoteFlags } from '../cli.ts'
import { findDataDir } from '../client/installation.ts'
import { shellWord } from '../commands/dags/new-file.ts'
import { findLinked, findOwnDataDir, linkFile, listLinks } from '../datasets/link-file.ts'
import { findUploads, provideFile, provideWithOptions } from '../datasets/provide-file.ts'
import type { Io } from '../io.ts'
import { oneLine } from '../output/legible.ts'
import type { LoadedDag } from '../project/loaded-dags.ts'
import { normalizePath, ProjectFolder } from './project-folder.ts'
import { applyEdits, findEnd, findOperators, moveProblems, type TextEdit } from './written-steps.ts'

interface DataFile {
  readonly file: string
  readonly isRefreshed: boolean
  readonly upload: object | null
  /** Why it cannot be uploaded, as the end of a sentence about it. */
  readonly refusal: string | null
  readonly toProblem: (reason: string, remedy?: string) => ProblemView
  readonly toEdit: (id: number, isLinked: boolean) => TextEdit
}

type DataFlags = RemoteFlags & { readonly plan?: boolean }

/** These decide how a file is split into cells, which for a data set is settled at its upload. */
const uploadOptions = [...readingOptionsSchema.keyof().options, 'keep_zones']

/** A file that the admin of `dataDir` has linked may be anywhere. */
export function findDataFiles(
  { text, file: document }: Pick<LoadedDag, 'text' | 'file'>,
  dataDir: string | null,
): DataFile[] {
  if (!text.includes('read_file')) return []
  return ['path', 'uri'].flatMap((key) =>
    findOperators(text, key).flatMap(({ algoName, params, file: written, fileAt }) => {
      const entry = params.entries.get(key)
      if (written === null || entry === undefined) return []
      const { refresh, upload, [key]: _path, ...others } = params.value
      const isRefreshed = refresh === true
      // With refresh, every path names a local file.
      if (findRelativePath(algoName ?? '', isRefreshed ? { ...others, path: '' } : params.value) === null)
        return []
      const literal = written.replaceAll('$${{', '${{')
      const path = normalizePath(isAbsolute(literal) ? relative(dirname(document), literal) : literal)
      const file = join(dirname(document), path)
      const found = new ProjectFolder(dirname(document)).find(path)
      const misplaced =
        found === null || found.isFolder
          ? "is no file in the document's folder or its project"
          : found.refusal
      const asked = upload !== undefined && isMapping(upload) ? upload : null
      // Any other key would reach the upload as a flag, such as --replace.
      const unknown = Object.keys(asked ?? {}).find(
        (name) => !Object.hasOwn(readingOptionsSchema.shape, name),
      )
      const option = uploadOptions.find((name) => Object.hasOwn(params.value, name))
      const advice = `upload it with celeriac datasets add ${shellWord(file)}, and write dataset: ${datasetNameOf(path)}`
      return {
        file,
        isRefreshed,
        upload: asked,
        refusal:
          (isRefreshed && listLinks(dataDir, file).length > 0 ? null : misplaced) ??
          (option ? `needs ${option} as an option of its upload` : null) ??
          (unknown === undefined ? null : `has no upload option ${unknown}`),
        toProblem: (reason: string, remedy = advice): ProblemView => ({
          code: 'unpackable_file',
          severity: 'error',
          message: `${path} ${reason}; ${remedy}`,
          suggestion: null,
          ...fileAt,
        }),
        toEdit: (id: number, isLinked: boolean) =>
          refresh === undefined && upload === undefined
            ? {
                start: entry.keyStart,
                end: entry.node.end,
                text: `${text[entry.keyStart] === '"' ? '"dataset"' : 'dataset'}: ${id}`,
              }
            : {
                start: params.start,
                end: findEnd(params, text),
                text: JSON.stringify({ dataset: id, ...(isLinked && { refresh }), ...others }),
              },
      }
    }),
  )
}

/** Reports the files that `run` would not upload, at their lines in the user's file. */
export const checkDataFiles = (
  dag: LoadedDag,
  dataDir: string | null = findDataDir(process.cwd()),
): readonly ProblemView[] =>
  dag.relocate(
    findDataFiles(dag, dataDir).flatMap(({ refusal, toProblem }) =>
      refusal === null ? [] : toProblem(refusal),
    ),
  )

/** Puts a data set in place of each file that can be uploaded. A plan stores nothing, so it finds only earlier uploads. */
export async function bindDataFiles(
  dag: LoadedDag,
  client: Client,
  flags: DataFlags,
  io: Io,
  again = `celeriac dags register ${shellWord(dag.file)}`,
): Promise<LoadedDag> {
  const edits: TextEdit[] = []
  const home = await findHome(dag, client, flags)
  for (const { file, refusal, isRefreshed, upload, toEdit } of findDataFiles(dag, home)) {
    if (refusal !== null) continue
    const link = isRefreshed && home !== null ? { client, home, file, upload } : null
    let dataset = link === null ? undefined : await findLinked(link)
    if (flags.plan) dataset ??= (await findUploads(client, file)).same
    if (!flags.plan && dataset === undefined) {
      const copy = await (upload === null
        ? provideFile(client, file, flags, io)
        : provideWithOptions(client, file, toFlags(upload), io))
      dataset = link === null ? copy : await linkFile(link, copy, io)
      const advice = isRefreshed
        ? 'refresh needs the local admin of an embedded platform'
        : 'or set refresh: true beside its path'
      if (link === null && (isRefreshed || hasSchedule(dag.text)))
        io.err(oneLine(`the published DAG reads a copy of ${file}; update it with: ${again} (${advice})`))
    }
    if (dataset !== undefined) edits.push(toEdit(dataset.id, link !== null))
  }
  if (edits.length === 0) return dag
  return {
    ...dag,
    text: applyEdits(dag.text, edits),
    relocate: (found) => dag.relocate(moveProblems(found, dag.text, edits)),
  }
}

const findHome = async ({ text }: LoadedDag, client: Client, flags: DataFlags): Promise<string | null> =>
  text.includes('refresh') ? findOwnDataDir(client, flags) : null

const toFlags = (upload: object): object =>
  Object.fromEntries(
    Object.entries(upload).map(([name, value]) => [
      name.replaceAll(/_(.)/g, (_, letter: string) => letter.toUpperCase()),
      [value].flat().map(String),
    ]),
  )

function hasSchedule(text: string): boolean {
  const root = readYaml(text, defaultDagLimits, new ProblemList(text, defaultDagLimits.problems)) ?? undefined
  return (nodeAt(root, 'schedule') ?? nodeAt(root, 'dag', 'schedule'))?.value != null
}

/** Like `bindDataFiles`, but a file that gets no data set is an error of the document. */
export async function uploadDataFiles(
  dag: LoadedDag,
  client: Client,
  flags: DataFlags,
  io: Io,
): Promise<LoadedDag> {
  const home = await findHome(dag, client, flags)
  const refused = checkDataFiles(dag, home)
  if (refused.length > 0) return { ...dag, problems: [...dag.problems, ...refused] }
  const bound = await bindDataFiles(dag, client, flags, io)
  const pending = findDataFiles(bound, home).map(({ toProblem }) =>
    toProblem(
      'is not uploaded yet, and this command stores nothing',
      'run the document once, or upload the file with celeriac datasets add',
    ),
  )
  return { ...bound, problems: [...dag.problems, ...bound.relocate(pending)] }
}
