/**
 * Reads and writes `released.txt`, which holds each fact once. A heading such as `# 0.4.0 0.5.0` lists the releases that
 * recorded the facts below it. `test_released_surface_unit.py` reads the file too.
 */
import { join } from 'node:path'

export const releasedFile = join(import.meta.dirname, 'released.txt')

const splitSections = (text: string): string[][] =>
  text
    .split(/^# /m)
    .slice(1)
    .map((section) => section.trimEnd().split('\n'))

/** Returns the facts of each version. */
export function parseReleased(text: string): Map<string, string[]> {
  const surfaces = new Map<string, string[]>()
  for (const [heading = '', ...facts] of splitSections(text))
    for (const version of heading.split(' '))
      surfaces.set(version, [...(surfaces.get(version) ?? []), ...facts])
  return surfaces
}

/** Sections keep their order, so a release changes only headings, its new facts and those that it no longer records. */
export function addRelease(text: string, version: string, facts: readonly string[]): string {
  if (parseReleased(text).has(version)) throw new Error(`the surface of ${version} is already recorded`)
  const unseen = new Set(facts)
  const sections = splitSections(text).flatMap(([heading = '', ...earlier]) => {
    const [kept, dropped] = [[`${heading} ${version}`], [heading]]
    for (const fact of earlier) (unseen.delete(fact) ? kept : dropped).push(fact)
    return [kept, dropped]
  })
  return [...sections, [version, ...unseen]]
    .filter((lines) => lines.length > 1)
    .map((lines) => `# ${lines.join('\n')}\n`)
    .join('\n')
}
