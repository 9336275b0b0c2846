import type { AlgorithmCatalog } from '@celeriac/dag'
import type { ManifestFault } from '@celeriac/runtime'
import { delimiter } from 'node:path'

/**
 * The algorithms of this machine: built-in ones and those of the setting `algorithmsDir`. One whose manifest has a fault is
 * left out, and `onFault` is told why; without it the log of this process is. Throws CONFIG_INVALID for a directory that
 * cannot be read.
 */
export async function installedAlgorithms(
  own: string | null,
  onFault?: (fault: ManifestFault) => void,
): Promise<AlgorithmCatalog> {
  const { builtinAlgorithmsDir, loadAlgorithms } = await import('@celeriac/runtime')
  const { processLogger } = await import('./services/process-logger.ts')
  const directories = (own ?? '').split(delimiter).filter((directory) => directory !== '')
  const log = (fault: ManifestFault): void =>
    processLogger('algorithms', 'warn').warn({ ...fault }, 'skipping an algorithm: its manifest is invalid')
  return loadAlgorithms([builtinAlgorithmsDir(), ...directories], { onFault: onFault ?? log })
}

/** A line for people: the file, the place in it, and what is wrong. */
export const manifestFaultLine = ({ file, path, message }: ManifestFault): string =>
  `warning: ${file}: ${path === '' ? '' : `${path}: `}${message}; this algorithm is skipped`
