/** A bundle holds the files of Python steps. It is one JSON object in the store, named after the SHA-256 of its bytes. */
import { isUtf8 } from 'node:buffer'
import { createHash } from 'node:crypto'
import { openStore, type ArtifactRoot } from './references.ts'

type Content = string | { readonly base64: string }
type Files = Readonly<Record<string, Content>>

export interface EncodedBundle {
  readonly id: string
  readonly paths: readonly string[]
  readonly json: string
}

export const bundleKey = (id: string): string => `bundles/${id}.json`

/** The form in which a bundle holds a file: as text where that keeps every byte. */
export const bundleContent = (bytes: Buffer): Content =>
  isUtf8(bytes) && !bytes.includes(0) ? bytes.toString('utf8') : { base64: bytes.toString('base64') }

export const bundleBytes = (content: Content): Buffer =>
  typeof content === 'string' ? Buffer.from(content) : Buffer.from(content.base64, 'base64')

/** The same files give the same bytes, in whichever order and encoding they were sent. */
export function encodeBundle(files: Files): EncodedBundle {
  const entries = Object.entries(files).toSorted(([a], [b]) => (a < b ? -1 : 1))
  // An object would move names such as "10" to the front, so the members are joined here.
  const members = entries.map(
    ([path, content]) => `${JSON.stringify(path)}:${JSON.stringify(bundleContent(bundleBytes(content)))}`,
  )
  const json = `{"files":{${members.join(',')}}}`
  return { id: createHash('sha256').update(json).digest('hex'), paths: entries.map(([path]) => path), json }
}

/** Returns null if the bundle is missing. A damaged one counts as missing, so that an upload repairs it. */
export async function readBundle({ root }: ArtifactRoot, id: string): Promise<Files | null> {
  const bytes = /^[0-9a-f]{64}$/.test(id) ? await openStore(root).get(bundleKey(id)) : null
  if (bytes === null || createHash('sha256').update(bytes).digest('hex') !== id) return null
  return (JSON.parse(bytes.toString()) as { readonly files: Files }).files
}
