/** The checks of a project that come before its transaction. */
import { readBundle } from '@celeriac/artifacts'
import type { ApplyBody, ApplyProblemView, ProblemView } from '@celeriac/contracts'
import { isAppError } from '@celeriac/core'
import { isPythonStep, type BundleUse } from '@celeriac/dag'
import { fieldProblem } from '@celeriac/runtime/http'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { toWarning } from '../schedules/schedule-warnings.ts'
import { bindDatasets, listWrittenNames } from './bind-datasets.ts'
import { nameByHash } from './check-document.ts'
import { readDocument, type ReadDocument, type RegistrationDeps } from './register-document.ts'
import { locateProblems } from './sent-document.ts'
import { admitSteps, type CodeGate } from './step-code.ts'

export interface ProjectDocument extends ReadDocument {
  readonly file: string
  readonly index: number
}

type Place = Pick<ProjectDocument, 'file' | 'index' | 'source'> & { readonly name?: string }

/** Returns the sound documents by name, so that their order in the request cannot matter. */
export async function readProject(
  request: ApplyBody,
  codeGate: CodeGate,
  deps: RegistrationDeps,
): Promise<{ documents: ProjectDocument[]; problems: ApplyProblemView[] }> {
  const documents = new Map<string, ProjectDocument>()
  const problems: ApplyProblemView[] = []
  // A dry run submits no code, so only a refusal belongs in the audit log.
  const gate = request.dry_run && codeGate.isOpen ? { ...codeGate, admit: async () => {} } : codeGate
  for (const [index, { source, file }] of request.documents.entries()) {
    // Small documents are checked on this thread, which must keep serving others.
    await nextTurn()
    try {
      const read = { ...(await readDocument(source, undefined, deps)), file, index }
      const fault = findNameFault(read, documents.get(read.name))
      if (fault !== null) {
        problems.push(...placeProblems(read, [toConflict(fault)]))
        continue
      }
      const bundleUses = request.dry_run ? await keepStored(read.bundleUses, gate) : read.bundleUses
      const warnings = await admitSteps({ ...read, bundleUses, commit: request.commit }, gate, deps.store)
      documents.set(read.name, { ...read, warnings: [...read.warnings, ...warnings] })
    } catch (error) {
      problems.push(...placeProblems({ source, file, index }, toProblems(error)))
    }
  }
  const planned = [...documents.values()].flatMap(({ plan }) => listWrittenNames(plan, deps.algorithms))
  for (const read of documents.values())
    try {
      documents.set(read.name, await bindDatasets(read, deps, planned))
    } catch (error) {
      documents.delete(read.name)
      problems.push(...placeProblems(read, toProblems(error)))
    }
  problems.push(...(await checkImports([...documents.values()], request.imports ?? {}, deps)))
  return { documents: [...documents.values()].toSorted(byName), problems }
}

/** Only warns, as for connections. An operator with requirements has packages that no worker knows yet. */
async function checkImports(
  documents: readonly ProjectDocument[],
  imports: NonNullable<ApplyBody['imports']>,
  deps: RegistrationDeps,
): Promise<ApplyProblemView[]> {
  const uses = documents.flatMap((document) =>
    document.plan.operators.flatMap(({ id, algoName, executor, params: { bundle, requirements } }) => {
      const hasOwn = Array.isArray(requirements) && requirements.length > 0
      const isChecked =
        isPythonStep(algoName) && executor === 'local' && !hasOwn && typeof bundle === 'string'
      return isChecked ? (imports[bundle] ?? []).map((name) => ({ document, id, name })) : []
    }),
  )
  const missing = new Set(await deps.findMissingImports?.([...new Set(uses.map(({ name }) => name))]))
  return uses
    .filter(({ name }) => missing.has(name))
    .flatMap(({ document, id, name }) => {
      const message = `${id} imports ${name}, which no worker has; add its package to requirements, or install it on the workers`
      return placeProblems(document, [toWarning('unknown_import', message, `dag.operator_details.${id}`)])
    })
}

/** The client uploads no bundles for a dry run, so only those from earlier can be checked. */
async function keepStored(uses: readonly BundleUse[], { artifacts }: CodeGate): Promise<BundleUse[]> {
  const ids = new Set(uses.map(({ bundle }) => bundle))
  for (const id of ids) if ((await readBundle(artifacts, id)) === null) ids.delete(id)
  return uses.filter(({ bundle }) => ids.has(bundle))
}

export const byName = (a: { readonly name: string }, b: { readonly name: string }): number =>
  a.name < b.name ? -1 : 1

function findNameFault(
  { name, contentHash }: ReadDocument,
  twin: ProjectDocument | undefined,
): string | null {
  if (name === nameByHash(contentHash))
    return 'a DAG in a project needs a name, or each edit would make another DAG'
  return twin === undefined ? null : `${twin.file} also defines the DAG ${name}; rename one of them`
}

export const toConflict = (message: string): ProblemView => ({
  ...fieldProblem('name', message),
  code: 'dag_conflict',
})

/** Turns a refusal into problems. Anything else, such as an outage, is thrown again. */
export function toProblems(error: unknown): readonly ProblemView[] {
  if (!isAppError(error) || error.retryable || error.status >= 500) throw error
  return (error.details['problems'] as ProblemView[] | undefined) ?? [toConflict(error.message)]
}

/** Gives each problem its file, and a line if it has only a path. */
export function placeProblems(
  { source, file, index, name }: Place,
  problems: readonly ProblemView[],
): ApplyProblemView[] {
  return locateProblems(source, problems).map((problem) => ({
    ...problem,
    file,
    document: index,
    dag: name ?? null,
  }))
}
