import { readDocument, type DagDocument } from '../../document/document.ts'
import { readText } from '../../document/text-document.ts'

/** Copied operators, or null: the text is something else. */
export function fragmentIn(text: string): DagDocument | null {
  const read = readText(text)
  const document = read.ok ? readDocument(read.document.data) : null
  return document === null || document.operators.size === 0 ? null : document
}

/** Of large documents reading the text for its places would stop the page; the cursor waits for the list of problems then. */
const mostCharacters = 200_000

interface Place {
  readonly id: string
  readonly from: number
  readonly to: number
  readonly end: number
}
let latest: { readonly text: string; readonly places: readonly Place[] } | null = null

function placesIn(text: string): readonly Place[] {
  if (latest?.text === text) return latest.places
  const read = text.length > mostCharacters ? null : readText(text)
  const root = read?.ok === true ? read.document.root : null
  const dag = root?.kind === 'mapping' ? root.entries.get('dag')?.node : undefined
  const details = dag?.kind === 'mapping' ? dag.entries.get('operator_details')?.node : undefined
  const entries = details?.kind === 'mapping' ? [...details.entries.values()] : []
  const places = entries.map(({ name, keyStart, keyEnd, node }) => ({
    id: name,
    from: keyStart,
    to: keyEnd,
    end: node.end,
  }))
  latest = { text, places }
  return places
}

export const operatorAtOffset = (text: string, offset: number): string | null =>
  placesIn(text).find(({ from, end }) => offset >= from && offset <= end)?.id ?? null

export const placeInText = (text: string, id: string): Place | null =>
  placesIn(text).find((place) => place.id === id) ?? null
