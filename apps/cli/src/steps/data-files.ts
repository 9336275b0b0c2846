/** Uploads the data files that a document names by a relative path, because a worker cannot read them where they are. */
import type { Client } from '@celeriac/client'
import { datasetNameOf, readingOptionsSchema, type ProblemView } from '@celeriac/contracts/http'
import { findRelativePath } from '@celeriac/dag'
import { dirname, join } from 'node:path'
import { shellWord } from '../commands/dags/new-file.ts'
import { findUploads, provideFile } from '../datasets/provide-file.ts'
import type { Io } from '../io.ts'
import type { LoadedDag } from '../project/loaded-dags.ts'
import { normalizePath, ProjectFolder } from './project-folder.ts'
import { applyEdits, findOperators, moveProblems, type TextEdit } from './written-steps.ts'

interface DataFile {
  readonly file: string
  /** Why it cannot be uploaded, as the end of a sentence about it. */
  readonly refusal: string | null
  readonly toProblem: (reason: string, remedy?: string) => ProblemView
  readonly toEdit: (id: number) => TextEdit
}

type DataFlags = { readonly json?: boolean; readonly plan?: boolean }

/** These decide how a file is split into cells, which for a data set is settled at its upload. */
const uploadOptions = [...readingOptionsSchema.keyof().options, 'keep_zones']

function findDataFiles({ text, file: document }: LoadedDag): DataFile[] {
  if (!text.includes('read_file')) return []
  return ['path', 'uri'].flatMap((key) =>
    findOperators(text, key).flatMap(({ algoName, params, file: written, fileAt }) => {
      const entry = params.entries.get(key)
      if (written === null || entry === undefined) return []
      if (findRelativePath(algoName ?? '', params.value) === null) return []
      const path = normalizePath(written)
      const file = join(dirname(document), path)
      const found = new ProjectFolder(dirname(document)).find(path)
      const option = uploadOptions.find((name) => Object.hasOwn(params.value, name))
      const advice = `upload it with celeriac datasets add ${shellWord(file)}, and write dataset: ${datasetNameOf(path)}`
      return {
        file,
        refusal:
          found === null || found.isFolder
            ? "is no file in the document's folder or its project"
            : (found.refusal ?? (option ? `needs ${option} as an option of its upload` : null)),
        toProblem: (reason: string, remedy = advice): ProblemView => ({
          code: 'unpackable_file',
          severity: 'error',
          message: `${path} ${reason}; ${remedy}`,
          suggestion: null,
          ...fileAt,
        }),
        toEdit: (id: number) => ({
          start: entry.keyStart,
          end: entry.node.end,
          text: `${text[entry.keyStart] === '"' ? '"dataset"' : 'dataset'}: ${id}`,
        }),
      }
    }),
  )
}

/** Reports the files that `run` would not upload, at their lines in the user's file. */
export const checkDataFiles = (dag: LoadedDag): readonly ProblemView[] =>
  dag.relocate(
    findDataFiles(dag).flatMap(({ refusal, toProblem }) => (refusal === null ? [] : toProblem(refusal))),
  )

/** Puts a data set in place of each file that can be uploaded. A plan stores nothing, so it finds only earlier uploads. */
export async function bindDataFiles(
  dag: LoadedDag,
  client: Client,
  flags: DataFlags,
  io: Io,
): Promise<LoadedDag> {
  const edits: TextEdit[] = []
  for (const { file, toEdit } of findDataFiles(dag).filter(({ refusal }) => refusal === null)) {
    const dataset = flags.plan
      ? (await findUploads(client, file)).same
      : await provideFile(client, file, flags, io)
    if (dataset !== undefined) edits.push(toEdit(dataset.id))
  }
  if (edits.length === 0) return dag
  return {
    ...dag,
    text: applyEdits(dag.text, edits),
    relocate: (found) => dag.relocate(moveProblems(found, dag.text, edits)),
  }
}

/** Like `bindDataFiles`, but a file that gets no data set is an error of the document. */
export async function uploadDataFiles(
  dag: LoadedDag,
  client: Client,
  flags: DataFlags,
  io: Io,
): Promise<LoadedDag> {
  const refused = checkDataFiles(dag)
  if (refused.length > 0) return { ...dag, problems: [...dag.problems, ...refused] }
  const bound = await bindDataFiles(dag, client, flags, io)
  const pending = findDataFiles(bound).map(({ toProblem }) =>
    toProblem(
      'is not uploaded yet, and this command stores nothing',
      'run the document once, or upload the file with celeriac datasets add',
    ),
  )
  return { ...bound, problems: [...dag.problems, ...bound.relocate(pending)] }
}
