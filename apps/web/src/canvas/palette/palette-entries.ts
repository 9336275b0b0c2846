import { algorithmCategories, type AlgorithmManifest, type PortType } from '@celeriac/dag'
import { isOnSpark, plainName, shortName } from '../../api/algorithm-names.ts'
import type { Algorithms } from '../../api/algorithms.ts'
import { flowAlgorithms, flowManifest } from '../../document/flow-manifests.ts'
import { flowKinds, type FlowKind } from '../../document/flow-operators.ts'
import { listIn } from '../../document/json.ts'
import { hasWord, matchesTerm, splitWords, startsWord } from './palette-words.ts'

/** A node for the canvas: an algorithm, a flow operator, or a Celery task whose name is typed. */
export type PaletteEntry =
  | { readonly kind: 'algorithm'; readonly manifest: AlgorithmManifest }
  | { readonly kind: 'flow'; readonly manifest: AlgorithmManifest; readonly flow: FlowKind }
  | { readonly kind: 'task'; readonly name: string | null }

export const manifestOfEntry = (entry: PaletteEntry): AlgorithmManifest | undefined =>
  entry.kind === 'task' ? undefined : entry.manifest

export const idOfEntry = (entry: PaletteEntry): string => manifestOfEntry(entry)?.algo_name ?? 'task'

const flowEntries = (algorithms: Algorithms): readonly PaletteEntry[] =>
  flowKinds.flatMap((flow) => {
    const manifest = flowManifest(algorithms, flow)
    return manifest === undefined ? [] : [{ kind: 'flow', manifest, flow } as const]
  })

/** What an id of the palette stands for; undefined: nothing of this installation. */
export function entryOf(id: string, algorithms: Algorithms): PaletteEntry | undefined {
  const flow = flowEntries(algorithms).find((entry) => idOfEntry(entry) === id)
  if (flow !== undefined) return flow
  const manifest = algorithms.get(id)
  if (manifest !== undefined) return { kind: 'algorithm', manifest }
  return id === 'task' ? { kind: 'task', name: null } : undefined
}

const flowWords = 'flow 流程'
const taskWords = 'celery task 任务 plain'

/** Whatever the language of the page: English, Chinese, the name in documents, and what it is about. */
function rankOf(entry: PaletteEntry, words: readonly string[]): number | null {
  const { names, more } =
    entry.kind === 'task'
      ? { names: taskWords, more: '' }
      : {
          names:
            `${entry.manifest.en_name} ${entry.manifest.cn_name} ${entry.manifest.algo_name} ${plainName(entry.manifest)} ${isOnSpark(entry.manifest) ? 'spark' : ''}`.toLowerCase(),
          more: `${entry.kind === 'flow' ? flowWords : `${entry.manifest.category} ${entry.manifest.cn_category}`} ${entry.manifest.description} ${entry.manifest.cn_description}`.toLowerCase(),
        }
  if (entry.kind === 'task' && entry.name !== null) return 0
  const synonyms = manifestOfEntry(entry)?.palette?.words?.map((term) => term.toLowerCase()) ?? []
  const titles = entry.kind === 'task' ? [] : [entry.manifest.en_name, entry.manifest.cn_name]
  const phrase = words.join(' ')
  const isKnownAs = (word: string): boolean =>
    names.includes(word) || synonyms.some((term) => matchesTerm(word, term))
  const isNamed = words.every((word) => names.includes(word))
  const rank = [
    titles.some((title) => title.toLowerCase() === phrase),
    synonyms.includes(phrase),
    words.every((word) => [...titles, ...synonyms].some((text) => hasWord(text, word))),
    isNamed && names.startsWith(words[0] ?? ''),
    isNamed && words.every((word) => startsWord(names, word)),
    words.every(isKnownAs),
    words.every((word) => isKnownAs(word) || startsWord(more, word)),
  ].indexOf(true)
  return rank < 0 ? null : rank
}

/** An end that is looking for a partner. */
export interface Wanted {
  /** The new operator is to take this… */
  readonly takes?: PortType
  /** …or to give one of these. */
  readonly gives?: readonly PortType[]
  /** The short names of the algorithms that usually come next, the likeliest first. */
  readonly likely?: readonly string[]
}

/** An edge may also lead from a Model to a Table port, but that is rarely meant, so it is not offered. */
function suits(entry: PaletteEntry, { takes, gives }: Wanted): boolean {
  if (takes === undefined && gives === undefined) return true
  if (entry.kind === 'task') return false
  const { inputs, outputs } = entry.manifest
  return (
    (takes === undefined || inputs.some(({ type }) => type.includes(takes))) &&
    (gives === undefined || outputs.some(({ type }) => gives.includes(type)))
  )
}

interface EntryQuery {
  readonly search: string
  readonly wanted?: Wanted
  readonly hasCluster?: boolean
  readonly hasConnections?: boolean
}

function needsConnection(entry: PaletteEntry): boolean {
  const params = manifestOfEntry(entry)?.params
  return listIn(params?.['required']).some(
    (name) => typeof name === 'string' && params?.properties[name]?.['x-connection'] === true,
  )
}

/** What matches best comes first; without a search all, by category. */
export function findEntries(
  algorithms: Algorithms,
  { search, wanted = {}, hasCluster = true, hasConnections = true }: EntryQuery,
): readonly PaletteEntry[] {
  const words = splitWords(search)
  const { likely = [] } = wanted
  const likelihood = (entry: PaletteEntry): number => likely.toReversed().indexOf(shortName(idOfEntry(entry)))
  // The categories are listed in the order in which work is done.
  const order = (entry: PaletteEntry): number =>
    entry.kind === 'algorithm'
      ? algorithmCategories.indexOf(entry.manifest.category)
      : algorithmCategories.length
  // Of twins, the one that needs no cluster comes first.
  const needsCluster = (entry: PaletteEntry): number =>
    Number(entry.kind === 'algorithm' && isOnSpark(entry.manifest))
  const lacksOutputs = (entry: PaletteEntry): number =>
    Number(entry.kind === 'algorithm' && entry.manifest.outputs.length === 0)
  const all = [...algorithms.values()]
    .filter(({ hidden, palette }) => !hidden && !palette?.hidden)
    .filter(({ executor }) => hasCluster || executor !== 'dc')
    .filter(({ algo_name: name }) => !Object.values(flowAlgorithms).includes(name))
    .map((manifest): PaletteEntry => ({ kind: 'algorithm', manifest }))
  // A search still finds them, because the worker that has the connection may start later.
  const hidesConnectors = !hasConnections && words.length === 0
  // Who types `reports.tell` means the task of this name.
  const typed = /^[\w-]+(\.[\w-]+)+$/.test(search.trim()) ? search.trim() : null
  return [...all, ...flowEntries(algorithms), { kind: 'task' as const, name: typed }]
    .filter((entry) => suits(entry, wanted) && !(hidesConnectors && needsConnection(entry)))
    .flatMap((entry) => {
      const rank = rankOf(entry, words)
      return rank === null ? [] : [{ entry, rank }]
    })
    .toSorted(
      (a, b) =>
        (words.length === 0 ? 0 : a.rank - b.rank) ||
        needsCluster(a.entry) - needsCluster(b.entry) ||
        likelihood(b.entry) - likelihood(a.entry) ||
        order(a.entry) - order(b.entry) ||
        lacksOutputs(a.entry) - lacksOutputs(b.entry),
    )
    .map(({ entry }) => entry)
}
