import { useSearchState } from '../app/search.ts'

/** The end of an id is random. It keeps the address short enough for a few hundred runs. */
export const runKeyOf = ({ id }: { readonly id: string }): string => id.slice(-12)

/** The runs that are ticked in a table, kept in the address. Only runs that the page has loaded count as selected. */
export function useRunSelection<Run extends { readonly id: string }>(runs: readonly Run[]) {
  const [text, setText] = useSearchState<string>('selected', '')
  const keys: ReadonlySet<string> = new Set(text.split('.').filter((key) => key !== ''))
  return {
    keys,
    runs: runs.filter((run) => keys.has(runKeyOf(run))),
    onChange: (next: ReadonlySet<string>) => setText([...next].join('.')),
    clear: () => setText(''),
  }
}
