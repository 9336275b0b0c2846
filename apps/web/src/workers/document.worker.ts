import './without-eval.ts'
import type { CompiledSchemas } from '../document/problems.ts'
import { TextService } from '../document/text-service.ts'
import { serve } from './calls.ts'

const service = new TextService()

// A worker has no page to read the base path from. It is served from `assets`, or in development from its source folder.
const basePath = self.location.pathname.replace(/\/(assets|src\/workers)\/[^/]+$/, '')
const schemasPath = `${basePath}/api/v1/algorithms/validators.js`
let loading: Promise<void> | undefined

/** The first check starts the download and does not wait for it. Until then, only the server reports on parameters. */
function check(): ReturnType<TextService['check']> {
  loading ??= import(/* @vite-ignore */ schemasPath).then(
    (module: { readonly default: CompiledSchemas }) => service.setSchemas(module.default),
    () => undefined,
  )
  return service.check()
}

serve({
  open: (text: string) => service.open(text),
  write: (changes: Parameters<TextService['write']>[0]) => service.write(changes),
  retype: (edits: Parameters<TextService['retype']>[0]) => service.retype(edits),
  learn: (manifests: Parameters<TextService['learn']>[0]) => service.learn(manifests),
  check,
})
