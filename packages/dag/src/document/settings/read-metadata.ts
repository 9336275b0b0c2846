/** Reads what a DAG is for and who looks after it. */
import { isMapping, type JsonObject, type JsonValue } from '@celeriac/core'
import { show } from '../../values/show-value.ts'
import type { ProblemList } from '../problems/problem-list.ts'

export interface DagMetadata {
  readonly description: string | null
  /** A contact, as free text. It grants no rights. */
  readonly owner: string | null
  readonly tags: readonly string[]
}

const isLabel = (value: JsonValue, maxLength: number): boolean =>
  (typeof value === 'string' || Number.isInteger(value)) &&
  `${value as string}`.length <= maxLength &&
  !/\p{Cc}/u.test(`${value as string}`.trim())

const rules = {
  description: {
    text: 'a text of at most 10,000 characters',
    fits: (value: JsonValue) => typeof value === 'string' && value.length <= 10_000,
  },
  owner: { text: 'one line of at most 200 characters', fits: (value: JsonValue) => isLabel(value, 200) },
  tags: {
    text: 'a list of at most 50 names of up to 100 characters, such as [finance, daily]',
    fits: (value: JsonValue) =>
      listTags(value).length <= 50 && listTags(value).every((tag) => isLabel(tag, 100)),
  },
}

export const metadataKeys = Object.keys(rules)

const listTags = (value: JsonValue): readonly JsonValue[] =>
  typeof value === 'string' ? value.split(',') : Array.isArray(value) ? value : [value]

const trimmed = (value: JsonValue): string | null =>
  typeof value === 'object' ? null : String(value).trim() || null

/** Without `problems`, as for a stored document, an invalid value counts as absent. */
export function metadataOf(document: JsonObject, problems?: ProblemList): DagMetadata {
  const read = (key: keyof DagMetadata): JsonValue => {
    let found: JsonValue = null
    for (const holder of [document, document['dag']]) {
      const value = isMapping(holder) ? (holder[key] ?? null) : null
      if (value === null || JSON.stringify(value) === JSON.stringify(found)) continue
      if (found === null && rules[key].fits(value)) {
        found = value
        continue
      }
      const message =
        found === null
          ? `${key} must be ${rules[key].text}; got ${show(value)}`
          : `the document has ${key} twice, at the top and under dag; keep one`
      const path = holder === document ? [key] : ['dag', key]
      problems?.add({ code: found === null ? 'invalid_value' : 'duplicate_key', message, path, atKey: true })
    }
    return found
  }
  return {
    description: trimmed(read('description')),
    owner: trimmed(read('owner')),
    tags: [...new Set(listTags(read('tags')).flatMap((tag) => trimmed(tag) ?? []))],
  }
}
