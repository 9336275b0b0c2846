import type { AppError, JsonObject } from '@celeriac/core'

/** The whole error in one line: what it is, then every problem with its place, or whatever else is known. */
export function errorText({ message, details }: Pick<AppError, 'message' | 'details'>): string {
  const { problems, fields, ...others } = details
  const told = [
    ...listOf(problems).map((problem) => `${text(problem['path'])}: ${text(problem['message'])}`),
    ...listOf(fields).map(({ path, expected, got, suggestion }) => {
      const advice = suggestion === undefined ? '' : ` (${text(suggestion)})`
      return `${text(path)}: ${text(expected)} expected, got ${text(got)}${advice}`
    }),
    ...Object.entries(others).map(([name, value]) => `${name}: ${text(value)}`),
  ]
  return told.length === 0 ? message : `${message}: ${told.join('; ')}`
}

const listOf = (value: unknown): readonly JsonObject[] =>
  Array.isArray(value)
    ? value.filter((each): each is JsonObject => typeof each === 'object' && each !== null)
    : []

const text = (value: unknown): string => (typeof value === 'string' ? value : (JSON.stringify(value) ?? ''))
