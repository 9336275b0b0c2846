import { dirname, join } from 'node:path/posix'
import { listImports } from './layers.ts'

/**
 * Finds import cycles in `sources`, a map from path to text. Type-only and on-demand imports count. Only relative
 * imports are followed, because the order of workspaces already rules out a cycle between them.
 */
export function findCycles(sources: Map<string, string>): string[] {
  const cycles: string[] = []
  const visited = new Set<string>()
  const visit = (file: string, importers: string[]): void => {
    const trail = [...importers, file]
    if (importers.includes(file)) cycles.push(trail.slice(trail.indexOf(file)).join(' -> '))
    if (visited.has(file)) return
    visited.add(file)
    for (const module of new Set(listImports(sources.get(file) ?? '')))
      if (module.startsWith('.')) visit(join(dirname(file), module), trail)
  }
  for (const file of sources.keys()) visit(file, [])
  return cycles
}
