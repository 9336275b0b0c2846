import {
  type AlgorithmCatalog,
  baseOfManifest,
  checkManifest,
  createAlgorithmCatalog,
  extendManifest,
} from '@celeriac/dag'
import { readdirSync, readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'

const directory = resolve(import.meta.dirname, '../../operators/src/celeriac/algorithms')
const read = (file: string): unknown => JSON.parse(readFileSync(join(directory, file), 'utf8'))

/** The manifests of the built-in algorithms, read as the loader of packages/runtime reads them. */
export function builtinCatalog(): AlgorithmCatalog {
  const files = readdirSync(directory).filter((name) => name.startsWith('algo_') && name.endsWith('.json'))
  return createAlgorithmCatalog(
    files.map((file) => {
      const content = read(file)
      const base = baseOfManifest(content)
      const checked = checkManifest(
        base === undefined ? content : extendManifest(read(`${base}.json`), content),
      )
      if (!checked.ok) throw new Error(`${file}: ${JSON.stringify(checked.problems)}`)
      return checked.manifest
    }),
  )
}
