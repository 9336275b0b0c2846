import type { TaskCallFilter } from '@celeriac/contracts/http'
import type { Call } from './call-state.tsx'

const minute = 60_000
export const ages = { '15m': 15 * minute, '1h': 60 * minute, '24h': 1_440 * minute, '7d': 10_080 * minute }
export type Age = keyof typeof ages

export const filterKeys = [
  'search',
  'name',
  'tag',
  'error_type',
  'state',
  'retried',
  'queue',
  'worker',
  'age',
  'since',
  'until',
] as const

/** A filter as it appears in the address. States are separated by commas. */
export type CallFilter = { readonly [Key in (typeof filterKeys)[number]]?: string | undefined }

export const isAge = (text: string | undefined): text is Age => Object.hasOwn(ages, text ?? '')

/** Call it for each request, so that an age such as "last hour" moves with the clock. */
export function resolveFilter({ age, state, retried: _retried, ...rest }: CallFilter): TaskCallFilter {
  return {
    ...rest,
    state: state?.split(',') as Call['state'][] | undefined,
    since: isAge(age) ? new Date(Date.now() - ages[age]).toISOString() : rest.since,
  }
}
