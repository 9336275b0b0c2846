import type { ModelVersionRecord } from '@celeriac/core'

type KeyOf = (model: ModelVersionRecord) => string

/** Builds the map key of each record once. Every prediction looks its version up, and a new string must be hashed. */
export function rememberKeys(build: KeyOf): KeyOf {
  const keys = new WeakMap<ModelVersionRecord, string>()
  return (model) => {
    let key = keys.get(model)
    if (key === undefined) keys.set(model, (key = build(model)))
    return key
  }
}
