/**
 * On a disk, the artifacts of an attempt are `<attempt>/<port>`. On an object store, each execution writes to
 * `<attempt>/<token>/<port>`, and the attempt's marker names the token that won. The folder's name shows the layout, not
 * the scheme, because a store may have been copied either way. `celeriac/storage/commit.py` writes both.
 */
import { commitMarker, isObjectStore } from './artifact-layout.ts'
import { exists, objectAt, parentOf } from './references.ts'

const jsonToken = /"[^"\\]*(?:\\.[^"\\]*)*"|[[\]{},]/g

/** The folder with the marker, for the key or URL of a folder that holds artifacts. */
export const attemptFolderOf = (folder: string): string => folder.replace(/\/[0-9a-f]{16}$/, '')

/** Whether the execution that wrote an artifact committed its attempt. */
export async function isCommitted(uri: string): Promise<boolean> {
  const folder = parentOf(uri.replace(/\/+$/, ''))
  const attempt = attemptFolderOf(folder)
  if (attempt === folder) return exists(`${folder}/${commitMarker}`)
  const { store, key } = objectAt(`${attempt}/${commitMarker}`)
  const marker = await store.get(key)
  // A custom executor's folder on a disk may only look like a token.
  if (marker === null) return !isObjectStore(uri) && exists(`${folder}/${commitMarker}`)
  return `${attempt}/${(JSON.parse(marker.toString()) as { readonly folder?: string }).folder}` === folder
}

/**
 * The marker for a copy that has no token folder and rewritten sidecars: without `folder` and `files`. It edits the text,
 * because a round trip through JSON.parse would turn the label 1.0 into 1.
 */
export function flattenMarker(json: string): string {
  const members: string[] = []
  let [depth, start] = [0, json.indexOf('{') + 1]
  for (const { 0: token, index } of json.matchAll(jsonToken)) {
    if (depth === 1 && (token === ',' || token === '}')) {
      members.push(json.slice(start, index))
      start = index + 1
    }
    if (token === '{' || token === '[') depth += 1
    if (token === '}' || token === ']') depth -= 1
  }
  return `{${members.filter((member) => !/^\s*"(?:folder|files)"/.test(member)).join(',')}}`
}
