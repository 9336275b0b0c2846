import type { ProblemView } from '@celeriac/contracts'
import { findBundlePathFaults } from '@celeriac/dag/names'
import { dirname } from 'node:path'
import { packSql } from './pack-sql.ts'
import { normalizePath, ProjectFolder } from './project-folder.ts'
import { describeJob, runPacker, type PackedStep } from './run-packer.ts'
import { applyEdits, findSteps, moveProblems, writeBeforeFile, type WrittenStep } from './written-steps.ts'

export type OperatorBundle = PackedStep['bundle'] & { readonly operator: string }

export interface PackedDocument {
  /** The document, with a `bundle` for each operator that has a `file` or `folder`, and the text of each SQL file. */
  readonly text: string
  readonly bundles: ReadonlyMap<string, OperatorBundle>
  readonly problems: readonly ProblemView[]
  /** Gives problems of `text` the lines of the user's file. */
  readonly relocate: (problems: readonly ProblemView[]) => readonly ProblemView[]
}

interface PackOptions {
  /** With Unix line ends, a checkout on Windows has the same hash. A single file keeps the hash that it always had. */
  readonly hasUnixLines?: boolean
}

export async function packDocument(
  text: string,
  file: string,
  options: PackOptions = {},
): Promise<PackedDocument> {
  const { jobs, finish } = prepare(text, file, options)
  return finish(await runPacker(jobs))
}

/** Starts the packer once for all documents. */
export async function packDocuments(
  documents: readonly { readonly text: string; readonly file: string }[],
  options: PackOptions,
): Promise<(PackedDocument & { readonly file: string })[]> {
  const prepared = documents.map(({ text, file }) => ({ ...prepare(text, file, options), file }))
  const results = await runPacker(prepared.flatMap(({ jobs }) => jobs))
  return prepared.map(({ jobs, finish, file }) => ({ ...finish(results.splice(0, jobs.length)), file }))
}

function prepare(written: string, documentFile: string, { hasUnixLines = false }: PackOptions) {
  const normalize = (text: string): string => (hasUnixLines ? text.replaceAll(/\r\n?/g, '\n') : text)
  const [source, home] = [normalize(written), dirname(documentFile)]
  const project = new ProjectFolder(home)
  const { problems, edits } = packSql(source, project, normalize)
  const report = (step: WrittenStep, severity: ProblemView['severity'], message: string): void => {
    const code = severity === 'error' ? 'unpackable_file' : 'file_left_out'
    problems.push({ code, severity, message, suggestion: null, ...step.fileAt })
  }
  // The validation explains that a reference cannot choose the file.
  const named = findSteps(source).filter(({ file }) => file !== null && !file.includes('${{'))
  for (const step of named) {
    const file = normalizePath(step.file ?? '')
    if (step.bundle !== null && (file === '.' || project.find(file) !== null))
      report(
        step,
        'warning',
        `the step runs its stored bundle, not the local ${file}; remove bundle to upload the ${step.fileKey}`,
      )
  }
  const steps = named.filter(({ bundle }) => bundle === null)
  const finish = (results: readonly PackedStep[]): PackedDocument => {
    const bundles = new Map<string, OperatorBundle>()
    for (const [index, { id, path, notes, bundle }] of results.entries()) {
      const step = steps[index]
      if (step === undefined) continue
      for (const note of notes) report(step, note.is_error ? 'error' : 'warning', note.message)
      if (id === '') continue
      edits.push(...writeBeforeFile(source, step, path, 'bundle', id))
      if (bundles.has(id)) continue
      bundles.set(id, { ...bundle, operator: step.id })
      for (const fault of findBundlePathFaults(Object.keys(bundle.files)))
        report(step, 'error', `the path ${fault.path} ${fault.message}`)
    }
    const text = applyEdits(source, edits)
    return { text, bundles, problems, relocate: (found) => moveProblems(found, source, edits) }
  }
  return { jobs: steps.map((step) => describeJob(step, home)), finish }
}
