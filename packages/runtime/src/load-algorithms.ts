import { AppError, messageOf } from '@celeriac/core'
import type { AlgorithmCatalog, AlgorithmManifest } from '@celeriac/dag'
import { readdir } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import type { ManifestFault, ReadManifest } from './read-manifest.ts'

/** Directory of the built-in algorithms: the sources of the Python package beside this one. */
export const builtinAlgorithmsDir = (): string =>
  resolve(import.meta.dirname, '../../operators/src/celeriac/algorithms')

export interface LoadAlgorithmsOptions {
  /**
   * Is told of each fault of a manifest: that algorithm is left out, and all others are loaded. Without it one fault
   * refuses all.
   */
  readonly onFault?: (fault: ManifestFault) => void
}

/** As in Python's registry: other JSON files may lie beside the manifests. */
const isManifestFile = (name: string): boolean => name.startsWith('algo_') && name.endsWith('.json')

/**
 * Reads the manifests (`<algo_name>.json`) of these directories. Earlier directories win, as in Python's registry.
 * Throws CONFIG_INVALID with every fault in `details.problems`; with `onFault` only for directories that cannot be read.
 */
export async function loadAlgorithms(
  directories: readonly string[],
  { onFault }: LoadAlgorithmsOptions = {},
): Promise<AlgorithmCatalog> {
  // Loaded on demand, so that programs which only call tasks do not pay for the DAG document's validators.
  const { createAlgorithmCatalog } = await import('@celeriac/dag')
  const { readManifest } = await import('./read-manifest.ts')
  const manifests: AlgorithmManifest[] = []
  const refusing: ManifestFault[] = []
  for (const directory of directories) {
    // The tests of contracts compile all that are built in.
    const options = { compileLater: resolve(directory) === builtinAlgorithmsDir() }
    const files = await manifestFiles(directory, refusing)
    const reading = files.map(async (file) => ({ file, found: await readManifest(file, options) }))
    for (const { file, found } of await Promise.all(reading)) {
      const read =
        ('manifest' in found &&
          !options.compileLater &&
          takenName(file, found.manifest, createAlgorithmCatalog(manifests))) ||
        found
      if ('manifest' in read) manifests.push(read.manifest)
      else if (onFault === undefined) refusing.push(...read.faults)
      else read.faults.forEach(onFault)
    }
  }
  if (refusing.length > 0) {
    throw new AppError('CONFIG_INVALID', 'algorithm manifests are invalid', {
      details: { problems: refusing },
    })
  }
  return createAlgorithmCatalog(manifests)
}

/** A plain name must not change what existing documents mean. */
function takenName(
  file: string,
  { algo_name: algoName, plain_name: name }: AlgorithmManifest,
  earlier: AlgorithmCatalog,
): ReadManifest | null {
  const owner = name === undefined ? undefined : earlier.get(name)?.algo_name
  if (owner === undefined || owner === algoName) return null
  return {
    faults: [{ file, path: 'plain_name', message: `${name} already means ${owner}; choose another name` }],
  }
}

async function manifestFiles(directory: string, faults: ManifestFault[]): Promise<readonly string[]> {
  try {
    const names = await readdir(directory)
    return names
      .filter(isManifestFile)
      .toSorted()
      .map((name) => join(directory, name))
  } catch (error) {
    faults.push({ file: directory, path: '', message: messageOf(error) })
    return []
  }
}
