import { importTaskApp } from '@celeriac/tasks'
import { loadTsxIfNeeded } from '../services/typescript-loader.ts'

/** Loads the modules of `--import` as a worker does. */
export async function importApp(modules: readonly string[]): ReturnType<typeof importTaskApp> {
  await loadTsxIfNeeded(modules)
  return importTaskApp(modules)
}
