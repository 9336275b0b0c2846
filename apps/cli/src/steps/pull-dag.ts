/** Writes a registered DAG and the files of its operators into a folder, ready to be edited and submitted again. */
import { bundleBytes } from '@celeriac/artifacts'
import type { Client } from '@celeriac/client'
import type { BundleFiles, DagView } from '@celeriac/contracts'
import { bundlePathFault, findBundlePathFaults } from '@celeriac/dag/names'
import { existsSync, readdirSync, statSync } from 'node:fs'
import { join, posix } from 'node:path'
import { usageFault } from '../cli-fault.ts'
import { writeNewFile } from '../commands/dags/new-file.ts'
import { describeJob, mergeExcerpts, runPacker } from './run-packer.ts'
import { applyEdits, findSteps, unpinBundle, type TextEdit, type WrittenStep } from './written-steps.ts'

export interface PulledDag {
  readonly document: string
  readonly files: readonly string[]
  /** What the user has to know before submitting the folder. */
  readonly notes: readonly string[]
}

const secretsHidden = 'has *** in place of its secrets, because only editors may read them'

export async function pullDag(dag: DagView, folder: string, client: Client): Promise<PulledDag> {
  if (existsSync(folder) && (!statSync(folder).isDirectory() || readdirSync(folder).length > 0))
    throw usageFault(`${folder} already exists; choose a new or empty folder`)
  const source = dag.source.replace(/^\uFEFF/, '')
  const steps = findSteps(source)
  const documentName = source.trimStart().startsWith('{') ? 'dag.json' : 'dag.yaml'
  const written = new Map([[documentName, Buffer.from(source) as Buffer]])
  const bundles = new Map<string, { readonly paths: readonly string[]; readonly prefix: string }>()
  const notes = dag.secrets_hidden === true ? [`the document ${secretsHidden}`] : []
  const stored = new Map<string, BundleFiles>()
  for (const { bundle: id } of steps) {
    if (id === null || stored.has(id)) continue
    const { files, secrets_hidden: isHidden } = await client.getBundle(id)
    if (isHidden === true) notes.push(`the code ${secretsHidden}`)
    stored.set(id, files)
  }
  await joinSharedFiles(steps, stored, notes)
  for (const step of steps) {
    const [id, files] = [step.bundle ?? '', stored.get(step.bundle ?? '')]
    if (files === undefined || bundles.has(id)) continue
    // The packer looks for `..` under this name, so nothing is written outside the folder.
    const base =
      step.fileKey === 'folder' ? (step.file ?? '').replaceAll(/(?<![^/])\.\.(?![^/])/g, '__parent__') : null
    // A hidden file such as .git/config or .envrc would act on this machine without being run.
    const safe = Object.entries(files).flatMap(([name, content]) => {
      const path = base === null ? name : posix.join(base, name)
      if (bundlePathFault(path) === null && !/(?:^|\/)\.(?!dbtignore$)/.test(path))
        return [[path, bundleBytes(content)] as const]
      notes.push(`${path} is hidden, so it was not written`)
      return []
    })
    const fits =
      safe.every(([path, bytes]) => written.get(path)?.equals(bytes) !== false) &&
      findBundlePathFaults([...new Set([...written.keys(), ...safe.map(([path]) => path)])]).length === 0
    const prefix = fits ? '' : `bundle-${id.slice(0, 12)}/`
    for (const [path, bytes] of safe) written.set(prefix + path, bytes)
    bundles.set(id, { paths: Object.keys(files), prefix })
  }
  written.delete(documentName)
  for (const [path, bytes] of written) await writeNewFile(join(folder, path), bytes)

  // A step loses its hash only if packing the folder finds all of its files again.
  const edits: TextEdit[] = []
  const packable = steps.filter(
    ({ file, bundle }) => file !== null && bundles.get(bundle ?? '')?.prefix === '',
  )
  const packed = await runPacker(packable.map((step) => describeJob(step, folder)))
  for (const step of steps) {
    const bundle = bundles.get(step.bundle ?? '')
    if (bundle === undefined) continue
    const { paths, prefix } = bundle
    const found = packed[packable.indexOf(step)]?.bundle.files ?? {}
    const missed = paths.find((path) => !Object.hasOwn(found, path))
    const edit = missed === undefined ? unpinBundle(source, step) : null
    if (edit !== null) edits.push(edit)
    else
      notes.push(
        `${step.id} keeps its bundle, so your edits do not reach it: ${explainPin(prefix, step.file, missed)}`,
      )
  }
  const document = join(folder, documentName)
  await writeNewFile(document, applyEdits(source, edits))
  return { document, files: [...written.keys()].map((path) => join(folder, path)), notes }
}

/** The SDK sends each operator only its part of a file. The parts are put together again, so that there is one copy to edit. */
async function joinSharedFiles(
  steps: readonly WrittenStep[],
  stored: Map<string, BundleFiles>,
  notes: string[],
): Promise<void> {
  const excerptsByFile = new Map<string, Map<string, string>>()
  for (const { file, bundle, params } of steps) {
    if (file === null || bundle === null || params.value['function'] == null) continue
    const text = stored.get(bundle)?.[file]
    if (typeof text === 'string')
      excerptsByFile.set(file, (excerptsByFile.get(file) ?? new Map<string, string>()).set(bundle, text))
  }
  for (const [file, excerpts] of excerptsByFile) {
    const texts = [...new Set(excerpts.values())]
    const { merged, fault } = texts.length > 1 ? await mergeExcerpts(texts) : { merged: null }
    if (fault !== undefined) notes.push(`${file}: its parts are not joined, because ${fault}`)
    if (merged !== null)
      for (const id of excerpts.keys()) stored.set(id, { ...stored.get(id), [file]: merged })
  }
}

function explainPin(prefix: string, file: string | null, missed: string | undefined): string {
  if (prefix !== '') return `its files differ from another step's of the same name, and are in ${prefix}`
  if (file === null) return 'move its code to a file, and replace code and bundle with file'
  if (missed === undefined) return 'remove bundle from the document'
  return `add "# celeriac: include ${missed.replaceAll('__parent__/', '../')}" to ${file}, and remove bundle from the document`
}
