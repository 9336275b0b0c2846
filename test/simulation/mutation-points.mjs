// Finds the comments `// mutation point: NAME (ARGUMENT, …)` in the sources, and puts the bugs of mutations.mjs in their place.
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { mutations } from './mutations.mjs'

export const root = fileURLToPath(new URL('../..', import.meta.url))
const marker = /^ *\/\/ mutation point: ([\w-]+)(?: \((.*)\))?$/gm

/** Names the mutation points of one source text. */
export const pointsIn = (source) => Array.from(source.matchAll(marker), ([, name]) => name)

/** Names the mutation points of all apps and packages. */
export const pointsInSources = () =>
  ['apps', 'packages']
    .flatMap((group) => readdirSync(join(root, group)).map((name) => join(root, group, name, 'src')))
    .filter((folder) => existsSync(folder))
    .flatMap((folder) => readdirSync(folder, { recursive: true }).map((file) => join(folder, file)))
    .filter((file) => file.endsWith('.ts'))
    .flatMap((file) => pointsIn(readFileSync(file, 'utf8')))

/** Says which points are lost, doubled or used by no mutation. */
export function faultsOfPoints(found) {
  const wanted = mutations.flatMap(({ points }) => Object.keys(points))
  return [...new Set([...wanted, ...found])].flatMap((point) => {
    if (!wanted.includes(point)) return [`no mutation uses the point ${point}`]
    const count = found.filter((name) => name === point).length
    return count === 1 ? [] : [`"// mutation point: ${point}" occurs ${count} times instead of once`]
  })
}

/** Plants every bug of a source text behind the switch `globalThis.plantedBug`. Line numbers stay as they are. */
export const plantBugs = (source) =>
  source.replaceAll(marker, (line, point, args = '') => {
    const mutation = mutations.find(({ points }) => point in points)
    if (mutation === undefined) return line
    const { before, instead } = mutation.points[point]
    const code = (before ?? instead)(...args.split(', '))
    // Planted code that no longer fits would throw, and the simulation would report that as the bug being found.
    const onError = `console.error('the code planted at ${point} is out of date:', stale); process.exit(3)`
    const planted = `if (globalThis.plantedBug === '${mutation.name}') { try { ${code} } catch (stale) { ${onError} } }`
    return instead === undefined ? planted : `${planted} else`
  })
