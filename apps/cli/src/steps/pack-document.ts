import type { BundleFiles, ProblemView } from '@celeriac/contracts'
import { dirname } from 'node:path'
import { packSql } from './pack-sql.ts'
import { packStep, type PackedStep } from './pack-step.ts'
import { normalizePath, ProjectFolder } from './project-folder.ts'
import { findScriptFiles } from './script-files.ts'
import { applyEdits, findSteps, moveProblems, writeBeforeFile } from './written-steps.ts'

export interface PackedDocument {
  /** The document, with a `bundle` for each step that has a `file`, and the text of each SQL file. */
  readonly text: string
  readonly bundles: ReadonlyMap<string, { readonly operator: string; readonly files: BundleFiles }>
  readonly problems: readonly ProblemView[]
  /** Gives problems of `text` the lines of the user's file. */
  readonly relocate: (problems: readonly ProblemView[]) => readonly ProblemView[]
}

/** Each step gets a bundle of its own, so that a change to one step keeps the cached results of the others. */
export function packDocument(
  written: string,
  documentFile: string,
  { hasUnixLines = false } = {},
): PackedDocument {
  // With Unix line ends, a checkout on Windows has the same hash. A single file keeps the hash that it always had.
  const normalize = (text: string): string => (hasUnixLines ? text.replaceAll(/\r\n?/g, '\n') : text)
  const source = normalize(written)
  const project = new ProjectFolder(dirname(documentFile))
  const packedByFile = new Map<string, PackedStep>()
  const bundles = new Map<string, { operator: string; files: BundleFiles }>()
  const { problems, edits } = packSql(source, project, normalize)
  for (const step of findSteps(source)) {
    // The validation explains that a reference cannot choose the file.
    if (step.file === null || step.file.includes('${{')) continue
    const file = normalizePath(step.file)
    const report = (severity: ProblemView['severity'], message: string): void => {
      const code = severity === 'error' ? 'unpackable_file' : 'file_left_out'
      problems.push({ code, severity, message, suggestion: null, ...step.fileAt })
    }
    if (step.bundle !== null) {
      if (project.find(file) !== null)
        report(
          'warning',
          `the step runs its stored bundle, not the local ${file}; remove bundle to upload the file`,
        )
      continue
    }
    const script = findScriptFiles(step.params.value)
    const key = JSON.stringify([file, script])
    const packed = packedByFile.get(key) ?? packStep(file, project, script)
    packedByFile.set(key, packed)
    for (const message of packed.errors) report('error', message)
    for (const message of packed.warnings) report('warning', message)
    if (packed.bundle === null) continue
    const { id, files } = packed.bundle
    if (!bundles.has(id)) bundles.set(id, { operator: step.id, files })
    edits.push(...writeBeforeFile(source, step, file, 'bundle', id))
  }
  const text = applyEdits(source, edits)
  return { text, bundles, problems, relocate: (found) => moveProblems(found, source, edits) }
}
