import type { BundleFiles } from '@celeriac/contracts/http'
import { requests } from '../api/client.ts'
import { queryClient, readQuery } from '../api/queries.ts'
import { readDocument, type DagDocument, type Operator } from '../document/document.ts'
import { isEqual } from '../document/json.ts'
import { bundleOf } from '../document/operator-bundle.ts'
import { readText } from '../document/text-document.ts'

/** A bundle never changes. */
export const readBundle = async (id: string): Promise<BundleFiles> =>
  (await queryClient.fetchQuery({ ...readQuery(requests.getBundle(id)), staleTime: Infinity })).files

/** A text that is not YAML reads as an empty document. */
export function readLeniently(text: string): DagDocument {
  const read = readText(text)
  return readDocument(read.ok ? read.document.data : {})
}

export interface ChangedFile {
  readonly operators: string[]
  readonly path: string
  /** Undefined if the file is absent on that side. */
  readonly before: BundleFiles[string] | undefined
  readonly after: BundleFiles[string] | undefined
}

/** A document may hold a whole program in one quoted line, so inline code is compared like a file. */
const listInlineCode = (operator: Operator | undefined): BundleFiles =>
  Object.fromEntries(
    Object.entries(operator?.params ?? {}).flatMap(([name, value]) =>
      typeof value === 'string' && ['code', 'query', 'sql', 'statements'].includes(name)
        ? [[name, value]]
        : [],
    ),
  )

/** The code that differs between two documents. A change that several operators share is listed once. */
export async function listChangedFiles(beforeText: string, afterText: string): Promise<ChangedFile[]> {
  const [was, is] = [readLeniently(beforeText).operators, readLeniently(afterText).operators]
  const changes: ChangedFile[] = []
  for (const [id, operator] of is) {
    const read = async (each: Operator | undefined) => {
      const bundle = bundleOf(was.get(id)) === bundleOf(operator) ? null : bundleOf(each)
      return new Map(
        Object.entries({
          ...(was.has(id) && listInlineCode(each)),
          ...(bundle !== null && (await readBundle(bundle))),
        }),
      )
    }
    const [old, files] = await Promise.all([read(was.get(id)), read(operator)])
    for (const path of new Set([...files.keys(), ...old.keys()])) {
      const [before, after] = [old.get(path), files.get(path)]
      if (isEqual(before, after)) continue
      const same = changes.find(
        (each) => each.path === path && each.before === before && each.after === after,
      )
      if (same === undefined) changes.push({ operators: [id], path, before, after })
      else same.operators.push(id)
    }
  }
  return changes
}
