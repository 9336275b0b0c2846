import { AppError } from '../errors/app-error.ts'
import type { ModelRegistry } from '../ports/model-registry.ts'

/** For a model without a route: the newest version that could be promoted, or null if all are archived. */
export async function findHeldVersion(
  name: string,
  registry: Pick<ModelRegistry, 'findModelVersion'>,
): Promise<number | null> {
  return (await registry.findModelVersion({ name, isArchived: false }))?.version ?? null
}

export const heldModelError = (name: string, version: number): AppError =>
  new AppError(
    'CONFLICT_MODEL_HELD',
    `the model ${name} has only held versions; ask for version ${version} by its number, or serve it with: celeriac models promote ${name} --version ${version}`,
    { details: { name, version } },
  )
