import { type AlgorithmManifest, writeSchemaModule } from '@celeriac/dag'
import type { CompiledSchemas } from '../../src/document/problems.ts'

/** Loads the module that the server sends to the console. */
export async function loadSchemas(manifests: readonly AlgorithmManifest[]): Promise<CompiledSchemas> {
  const code = Buffer.from([...writeSchemaModule(manifests)].join('')).toString('base64')
  return (await import(/* @vite-ignore */ `data:text/javascript;base64,${code}`)).default
}
