/**
 * Resolves the models that a plan loads when a run is created. They are stored and sent along with the run's data set
 * pins, so every attempt and every rerun uses the same version, wherever its alias has moved since. If the run has to
 * wait, the trigger `runs_pin_models` resolves them again, by the same rules, when it is admitted.
 */
import type { RunView } from '@celeriac/contracts'
import {
  findHeldVersion,
  type DagPlan,
  type JsonObject,
  type ModelRegistry,
  type RunHead,
} from '@celeriac/core'
import { pinsModel } from '@celeriac/dag'

type Registry = Pick<ModelRegistry, 'findModelVersion' | 'findModelRoute'>

const prefix = 'model:'

/** The keys of the pins that these operators need, such as `model:credit@champion`. */
export const listModelPinKeys = ({ operators }: Pick<DagPlan, 'operators'>): readonly string[] =>
  operators.flatMap(({ algoName, params: { model } }) =>
    pinsModel(algoName) && typeof model === 'string' ? [prefix + model] : [],
  )

/**
 * A model that cannot be loaded is pinned as a `problem`, which fails its operator and not the submission: the operator
 * may be skipped, or the DAG may handle its failure, as when there is no champion yet.
 */
export async function pinModels(plan: DagPlan, registry: Registry): Promise<Record<string, JsonObject>> {
  const pins: Record<string, JsonObject> = {}
  for (const key of new Set(listModelPinKeys(plan)))
    pins[key] = await pinModel(key.slice(prefix.length), registry)
  return pins
}

/** The versions that a run loads, by the reference in its document. Those that could not be resolved are left out. */
export const listPinnedModels = (pins: RunHead['datasets']): NonNullable<RunView['models']> =>
  Object.entries(pins).flatMap(([key, pin]) => {
    const { name, version } = key.startsWith(prefix) ? (pin as JsonObject) : {}
    return typeof name === 'string' && typeof version === 'number'
      ? [{ reference: key.slice(prefix.length), name, version }]
      : []
  })

async function pinModel(reference: string, registry: Registry): Promise<JsonObject> {
  const [, name = reference, alias, version] = /^(.+?)(?:@([^@/]+)|\/(\d{1,9}))$/.exec(reference) ?? []
  const named = alias === undefined ? { version: Number(version) } : { alias }
  const found =
    name === reference
      ? (await registry.findModelRoute(name))?.primary
      : await registry.findModelVersion({ name, ...named })
  if (!found) {
    // A model that has only held versions counts as missing, so `if_missing: skip` covers it.
    const held = name === reference ? await findHeldVersion(name, registry) : null
    return { problem: 'did not exist', ...(held !== null && { held }) }
  }
  if (found.archivedAt !== null) return { problem: 'was archived' }
  return { name: found.name, version: found.version, uri: found.uri }
}
