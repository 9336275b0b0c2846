/** The checks that a document with Python steps passes before it is stored. */
import { readBundle, type ArtifactLayout } from '@celeriac/artifacts'
import type { ProblemView } from '@celeriac/contracts'
import { AppError, type DagPlan, type Store } from '@celeriac/core'
import { listStepCode, type BundleUse } from '@celeriac/dag'
import { describeBundleSecrets } from './bundle-secrets.ts'
import { invalidDag } from './check-document.ts'
import { inheritUnscreened, listBundles } from './unscreened-bundles.ts'

/** The steps of a document whose code its DAG does not have yet. */
export interface NewCode {
  readonly dag: string
  readonly contentHash: string
  readonly operatorIds: readonly string[]
}

/** The rights of one caller to submit code. */
export interface CodeGate {
  readonly artifacts: ArtifactLayout
  readonly isOpen: boolean
  /** Records the submission, and throws AUTH_FORBIDDEN unless the gate is open. */
  admit(code: NewCode): Promise<void>
}

interface Submitted {
  readonly name: string
  readonly contentHash: string
  readonly plan: DagPlan
  readonly bundleUses: readonly BundleUse[]
  /** The commit that the document comes from, if it is known. */
  readonly commit?: string | undefined
}

/** Editors may go back this many versions to code that the DAG once had. They can run those versions anyway. */
const versionsSearched = 20

/**
 * `registerDocument` and `applyProject` call this for every plan. So the check sees canonical algorithm names and expanded
 * YAML anchors, and a caller that passes no gate cannot store a step. Returns the warnings about its files.
 * Throws AUTH_FORBIDDEN, VALIDATION_DAG_INVALID.
 */
export async function admitSteps(
  { name, contentHash, plan, bundleUses, commit }: Submitted,
  gate: CodeGate | undefined,
  store: Store,
): Promise<ProblemView[]> {
  const steps = listStepCode(plan)
  if (steps.size === 0) return []
  if (gate === undefined)
    throw new AppError(
      'AUTH_FORBIDDEN',
      'this request cannot hold a Python step; submit it as a DAG document',
    )
  // The note comes before the check, so that retention cannot remove a bundle between the check and the registration.
  for (const key of new Set(bundleUses.map(({ bundle }) => bundle)))
    await store.noteLooseFile({ kind: 'bundle', key })
  const problems = await checkBundles(bundleUses, gate.artifacts)
  if (problems.some(({ severity }) => severity === 'error')) throw invalidDag(problems)
  // Only in a clean checkout has the packer seen which files git ignores.
  if (bundleUses.length > 0 && (commit === undefined || commit.endsWith('-dirty'))) {
    const earlier = new Set<string>()
    for await (const each of earlierPlans(name, versionsSearched, store))
      for (const id of listBundles(each)) earlier.add(id)
    const ids = new Set(bundleUses.map(({ bundle }) => bundle))
    await inheritUnscreened(ids, earlier, { store, artifacts: gate.artifacts })
  }
  const unknown = new Set(steps.values())
  for await (const earlier of earlierPlans(name, gate.isOpen ? 0 : versionsSearched, store)) {
    for (const code of listStepCode(earlier).values()) unknown.delete(code)
    if (unknown.size === 0) return problems
  }
  const operatorIds = [...steps].flatMap(([id, code]) => (unknown.has(code) ? [id] : []))
  await gate.admit({ dag: name, contentHash, operatorIds })
  return problems
}

/** Yields the plan of the newest version, then those of the `count` latest ones. */
async function* earlierPlans(name: string, count: number, store: Store): AsyncGenerator<DagPlan> {
  // A DAG that has only drafts has no newest version.
  const newest =
    (await store.findDagVersion({ idOrName: name })) ??
    (await store.findDagVersion({ idOrName: name, version: 1 }))
  if (newest === null) return
  yield newest.plan
  if (count === 0) return
  for (const { version } of (await store.listDagVersions({ dagId: newest.dagId, limit: count })).items) {
    const found = await store.findDagVersion({ idOrName: newest.dagId, version })
    if (found !== null) yield found.plan
  }
}

/** Reports bundles that are not stored and files that are not in their bundle, and warns of secrets in the files. */
export async function checkBundles(
  uses: readonly BundleUse[],
  artifacts: ArtifactLayout,
): Promise<ProblemView[]> {
  const problems: ProblemView[] = []
  const error = { code: 'unknown_bundle', severity: 'error', suggestion: null } as const
  const pathsById = new Map<string, readonly string[] | null>()
  for (const { bundle, file, bundleAt, fileAt } of uses) {
    if (!pathsById.has(bundle)) {
      const files = await readBundle(artifacts, bundle)
      pathsById.set(bundle, files && Object.keys(files))
      for (const message of describeBundleSecrets(files ?? {}))
        problems.push({ ...bundleAt, code: 'stored_secret', severity: 'warning', suggestion: null, message })
    }
    const paths = pathsById.get(bundle) ?? null
    if (paths === null) {
      const message =
        'this server has no such bundle; remove bundle and submit the document with celeriac run or celeriac dags register, which upload its files'
      problems.push({ ...error, ...bundleAt, message })
    } else if (file !== null && !paths.includes(file)) {
      const listed = paths.slice(0, 10).join(', ') + (paths.length > 10 ? ' …' : '')
      problems.push({ ...error, ...fileAt, message: `the bundle has no file ${file}; it has ${listed}` })
    }
  }
  return problems
}
