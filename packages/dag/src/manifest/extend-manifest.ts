type Fields = Readonly<Record<string, unknown>>

const isFields = (value: unknown): value is Fields =>
  typeof value === 'object' && value !== null && !Array.isArray(value)

/** The algorithm that a manifest names in `extends`. Anything but a name is left for the manifest's check to refuse. */
export function baseOfManifest(content: unknown): string | undefined {
  const name = isFields(content) ? content['extends'] : undefined
  return typeof name === 'string' && /^algo_[a-z0-9_]+$/.test(name) ? name : undefined
}

/**
 * A manifest laid over the one that it extends, as a JSON merge patch (RFC 7386): objects merge, null removes, all else
 * replaces. A `default` is taken as it is, since null is a usual one. The plain name, the
 * effects and the traits are not inherited. Python's registry does the same.
 */
export function extendManifest(base: unknown, content: unknown): unknown {
  if (!isFields(content)) return content
  const { extends: _name, ...patch } = content
  return patched(base, { plain_name: null, effects: null, traits: null, ...patch })
}

function patched(base: unknown, patch: unknown): unknown {
  if (!isFields(patch)) return patch
  const fields = new Map(Object.entries(isFields(base) ? base : {}))
  for (const [key, value] of Object.entries(patch)) {
    if (key === 'default') fields.set(key, value)
    else if (value === null) fields.delete(key)
    else fields.set(key, patched(fields.get(key), value))
  }
  return Object.fromEntries(fields)
}
