import type { ProblemView } from '@celeriac/contracts'
import { defaultDagLimits, omitSilenced, ProblemList, readYaml, readSilencedCodes } from '@celeriac/dag'

/** Reads a document as far as its `silence`, and the places of its values. */
export function readPlaces(text: string): ProblemList {
  const places = new ProblemList(text, defaultDagLimits.problems)
  const root = readYaml(text, defaultDagLimits, places)
  if (root !== null) places.locateIn(root)
  if (root !== null) places.silence = readSilencedCodes(root, places)
  return places
}

/** Applies a document's `silence` to the warnings that only the command line finds. */
export const omitSilencedBy = <Found extends ProblemView>(text: string, found: readonly Found[]): Found[] =>
  omitSilenced(found, found.length === 0 ? [] : readPlaces(text).silence)
