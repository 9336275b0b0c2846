/** Compares each DAG of a plan with the version that it replaces. The server cannot, because a dry run uploads no files. */
import type { Client } from '@celeriac/client'
import type { AppliedDagView, BundleFiles } from '@celeriac/contracts/http'
import { isMapping, type JsonObject, type JsonValue } from '@celeriac/core'
import { defaultDagLimits, nodeAt, ProblemList, readYaml } from '@celeriac/dag'
import { posix } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { toFault } from '../cli-fault.ts'
import type { ChangedOperator } from '../json-schemas.ts'
import type { LoadedDag } from './loaded-dags.ts'

type Entries = Readonly<Record<string, unknown>>

/** By the name of each DAG. */
export async function listChanges(
  plan: readonly AppliedDagView[],
  dags: readonly LoadedDag[],
  client: Client,
): Promise<Map<string, { operators: ChangedOperator[] }>> {
  const known = new Map(
    dags.flatMap(({ bundles }) => [...bundles].map(([id, { files }]) => [id, files] as const)),
  )
  const readFiles = async ({ bundle, file, sql, query }: JsonObject): Promise<Entries> => {
    if (typeof bundle !== 'string') return typeof file === 'string' ? { [file]: sql ?? query } : {}
    const files = known.get(bundle) ?? (await fetchFiles(bundle, client))
    known.set(bundle, files)
    return files
  }
  const changes = new Map<string, { operators: ChangedOperator[] }>()
  for (const { name, document, replaced } of plan) {
    const dag = dags[document ?? -1]
    if (dag === undefined || replaced === undefined) continue
    const { source } = await client.getDagVersion(name, replaced.version)
    const [before, after] = [readOperators(source), readOperators(dag.text)]
    const operators: ChangedOperator[] = []
    for (const [id, change] of compare(before, after)) {
      const [was, now] = [readParams(before[id]), readParams(after[id])]
      const [old, own] = change === 'changed' ? [await readFiles(was), await readFiles(now)] : [{}, {}]
      const files = compare(old, own)
      const unmoved = { ...mappingIn(after[id]), params: { ...now, bundle: was['bundle'] } }
      const isPadding = (path: string): boolean =>
        path === now['file'] && unpad(old[path]) === unpad(own[path])
      const isMoved = isDeepStrictEqual(before[id], unmoved) && files.every(([path]) => isPadding(path))
      const folder = typeof now['folder'] === 'string' ? now['folder'] : ''
      const shown = (path: string): string => posix.join(folder, path.replaceAll('__parent__/', '../'))
      operators.push({
        id,
        change,
        files: files.map(([path, kind]) => ({ path: shown(path), change: kind })),
        ...(isMoved && { is_moved: true }),
      })
    }
    changes.set(name, { operators })
  }
  return changes
}

/** The SDK pads an operator's file with empty lines, so that tracebacks have the user's line numbers. Strings keep theirs. */
const unpad = (file: unknown): unknown =>
  typeof file === 'string' ? file.replaceAll(/(("""|''')[^]*?\2)|^\n/gm, '$1') : file

/** A bundle that the server has lost must not stop the apply that replaces it. */
async function fetchFiles(id: string, client: Client): Promise<BundleFiles> {
  try {
    return (await client.getBundle(id)).files
  } catch (thrown) {
    if (toFault(thrown).code === 'NOT_FOUND_BUNDLE') return {}
    throw thrown
  }
}

const mappingIn = (value: JsonValue | undefined): JsonObject => (isMapping(value) ? value : {})
const readParams = (details: JsonValue | undefined): JsonObject =>
  mappingIn(mappingIn(details)['command'] ?? mappingIn(details)['params'])

function readOperators(text: string): JsonObject {
  const root = readYaml(text, defaultDagLimits, new ProblemList(text, defaultDagLimits.problems)) ?? undefined
  return mappingIn(nodeAt(root, 'dag', 'operator_details')?.value)
}

const compare = (before: Entries, after: Entries): [key: string, change: ChangedOperator['change']][] =>
  Object.keys({ ...after, ...before })
    .filter((key) => !isDeepStrictEqual(before[key], after[key]))
    .map((key) => [
      key,
      Object.hasOwn(before, key) ? (Object.hasOwn(after, key) ? 'changed' : 'removed') : 'added',
    ])
