import type { AlgorithmManifest } from '@celeriac/dag'
import { useMemo } from 'react'
import { useTranslation } from 'react-i18next'
import { ManifestIndex } from '../document/document.ts'
import { requests } from './client.ts'
import { chineseName, englishName } from './algorithm-names.ts'
import { useRead } from './queries.ts'

export type Algorithms = ReadonlyMap<string, AlgorithmManifest>
const none: Algorithms = new Map()

/** All algorithms by name, hidden ones too: old documents may use them. */
export function useAlgorithms(): Algorithms {
  // The HTTP schema describes manifests loosely; the server sends them whole.
  const items = useRead(requests.listAlgorithms({ all: true })).data?.items as AlgorithmManifest[] | undefined
  return useMemo(() => (items === undefined ? none : new ManifestIndex(items)), [items])
}

/** The name of an algorithm in the language of the page. The same function as long as the language is. */
export function useAlgorithmName(): (manifest: AlgorithmManifest) => string {
  const { i18n } = useTranslation()
  return i18n.language === 'zh' ? chineseName : englishName
}

/** Whether the algorithms that need a compute platform can run in this installation. */
export const useHasCluster = (): boolean =>
  useRead(requests.listAlgorithms({ all: true })).data?.has_compute_platform !== false

/** Whether a live worker has a connection. True until that is known. */
export const useHasConnections = (): boolean => useRead(requests.listConnections()).data?.items.length !== 0

/** The title of an algorithm by any of its names. An unknown name stays as it is. */
export function useAlgorithmTitle(): (name: string) => string {
  const algorithms = useAlgorithms()
  const nameOf = useAlgorithmName()
  return (name) => {
    const manifest = algorithms.get(name)
    return manifest === undefined ? name : nameOf(manifest)
  }
}
