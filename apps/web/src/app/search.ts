import { useNavigate, useSearch } from '@tanstack/react-router'

/** Filters, tabs and choices live in the address: links, the back button and a reload keep them. */
export type Search = Readonly<Record<string, string | undefined>>

export const readSearch = (given: Record<string, unknown>): Search =>
  Object.fromEntries(
    Object.entries(given)
      .filter(([, value]) => value !== undefined)
      .map(([name, value]) => [name, String(value)]),
  )

/** Changes several parts of the address in one step. `undefined` removes a part. */
export function useSearchChange(): (changes: Search) => void {
  const navigate = useNavigate()
  return (changes) =>
    void navigate({
      to: '.',
      replace: true,
      // The same page, of which something else is shown: what was scrolled to stays.
      resetScroll: false,
      search: ((previous: Search) => ({ ...previous, ...changes })) as never,
    })
}

/** A part of the address, and how to change it. The default is not written there. */
export function useSearchState<Value extends string>(
  name: string,
  initial: Value,
): readonly [Value, (value: Value) => void] {
  const search = useSearch({ strict: false }) as Search
  const change = useSearchChange()
  const set = (value: Value): void => change({ [name]: value === initial ? undefined : value })
  return [(search[name] as Value | undefined) ?? initial, set]
}
