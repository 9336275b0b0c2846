/** Steps from the root of a document: mapping keys and positions in sequences. */
export type DocumentPath = readonly (string | number)[]

/** Keys with other characters are quoted, so that a path has one reading. */
const plainKey = /^[^\s.[\]"'\\]+$/

/** `['dag', 'operator_rels', 'a', 0, 'target']` → `dag.operator_rels.a[0].target` */
export function formatPath(path: DocumentPath): string {
  let text = ''
  for (const step of path) {
    if (typeof step === 'number') text += `[${step}]`
    else if (plainKey.test(step)) text += text === '' ? step : `.${step}`
    else text += `[${JSON.stringify(step.slice(0, 200))}]`
  }
  return text
}

/** The value at the end of a path. Undefined if a step is missing or only inherited. */
export function valueAt(root: unknown, path: DocumentPath): unknown {
  let current = root
  for (const step of path) {
    if (typeof current !== 'object' || current === null || !Object.hasOwn(current, step)) return undefined
    current = (current as Readonly<Record<string, unknown>>)[step]
  }
  return current
}
