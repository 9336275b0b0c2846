import { builtinAlgorithmsDir } from '@celeriac/runtime'
import { readdirSync } from 'node:fs'

let builtinFiles: ReadonlySet<string> | undefined

export const isBuiltinAlgorithm = (algoName: string): boolean =>
  (builtinFiles ??= new Set(readdirSync(builtinAlgorithmsDir()))).has(`${algoName}.json`)
