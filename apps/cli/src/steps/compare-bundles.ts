/** Compares the files of a DAG that is about to be published with those of its live version. `sdk/bundle_changes.py` has the same rules. */
import type { Client } from '@celeriac/client'
import type { BundleFiles, ProblemView } from '@celeriac/contracts'
import { isMapping, type JsonValue } from '@celeriac/core'
import { defaultDagLimits, nodeAt, ProblemList, readYaml } from '@celeriac/dag'
import { toFault } from '../cli-fault.ts'
import type { OperatorBundle, PackedDocument } from './pack-document.ts'

export interface BundleChanges {
  /** Errors about files that the live version has and that now stay behind. */
  readonly problems: readonly ProblemView[]
  /** A module of the project may shadow a package that is installed on the workers. */
  readonly addedModules: readonly string[]
  /** Code that read a live file through such a variable now reads a copy. */
  readonly newVariables: readonly string[]
}

export async function compareBundles(
  { text, bundles }: PackedDocument,
  client: Client,
  givenName?: string,
): Promise<BundleChanges> {
  const own = readDocument(text)
  const name = givenName ?? own.name
  const live = name === undefined ? null : await unlessAbsent(client.getDag(name))
  const liveIds = readDocument(live?.source ?? '').bundleIds
  const problems: ProblemView[] = []
  const addedModules: string[] = []
  const newVariables = new Set<string>()
  for (const [operator, id] of own.bundleIds) {
    const [bundle, liveId] = [bundles.get(id), liveIds.get(operator)]
    if (bundle === undefined || liveId === id) continue
    const before = liveId === undefined ? undefined : (await unlessAbsent(client.getBundle(liveId)))?.files
    for (const variable of listNewVariables(bundle, before ?? {})) newVariables.add(variable)
    if (before === undefined) continue
    for (const path of listLostFiles(bundle, before)) problems.push(describeLoss(operator, path))
    const added = Object.keys(bundle.files).filter((path) => path.endsWith('.py') && !(path in before))
    if (added.length > 0) addedModules.push(`${operator}: adds ${added.map(showPath).join(', ')}`)
  }
  return {
    problems,
    addedModules,
    newVariables: [...newVariables].map(
      (each) => `${each} comes from __file__, so in a run it leads to a copy of the files as they are now`,
    ),
  }
}

function readDocument(text: string): { name: string | undefined; bundleIds: Map<string, string> } {
  const root = readYaml(text, defaultDagLimits, new ProblemList(text, defaultDagLimits.problems)) ?? undefined
  const name = (nodeAt(root, 'name') ?? nodeAt(root, 'dag', 'name'))?.value
  const details = nodeAt(root, 'dag', 'operator_details')?.value
  const bundleIds = Object.entries(isMapping(details) ? details : {}).flatMap(([operator, each]) => {
    const id = readField(readField(each, 'params'), 'bundle')
    return typeof id === 'string' ? [[operator, id] as const] : []
  })
  return { name: typeof name === 'string' ? name : undefined, bundleIds: new Map(bundleIds) }
}

const readField = (value: JsonValue | undefined, key: string): JsonValue | undefined =>
  isMapping(value) ? value[key] : undefined

/** The server explains a DAG that the caller may not read when it refuses the document. */
async function unlessAbsent<T>(request: Promise<T>): Promise<T | null> {
  try {
    return await request
  } catch (thrown) {
    if (/^(NOT_FOUND|VALIDATION_|AUTH_FORBIDDEN)/.test(toFault(thrown).code ?? '')) return null
    throw thrown
  }
}

const showPath = (path: string): string => path.replaceAll('__parent__/', '../')

const listLostFiles = ({ files, left_behind: places = [] }: OperatorBundle, before: BundleFiles): string[] =>
  Object.keys(before)
    .filter((path) => !(path in files))
    .map(showPath)
    .filter((path) => places.some((place) => `${path}/`.startsWith(`${place}/`)))

const listNewVariables = (
  { path_variables: variables = {} }: OperatorBundle,
  before: BundleFiles,
): string[] =>
  Object.entries(variables).flatMap(([name, assignment]) =>
    Object.values(before).some((file) => typeof file === 'string' && file.includes(assignment)) ? [] : name,
  )

const describeLoss = (operator: string, path: string): ProblemView => ({
  code: 'unpackable_file',
  severity: 'error',
  message: `the live version of ${operator} has ${path}, which now stays behind, because it is ignored by git or may hold a secret; add "# celeriac: include ${path}" to the code to send it, or "# celeriac: exclude ${path}" if the code works without it`,
  line: null,
  column: null,
  path: '',
  suggestion: null,
})
