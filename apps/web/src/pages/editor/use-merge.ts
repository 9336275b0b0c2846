import { keepPreviousData, useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { useAlgorithms } from '../../api/algorithms.ts'
import { api } from '../../api/client.ts'
import { readBundle } from '../../compare/code-files.ts'
import { mergeDocuments, type Choices, type Merge } from '../../merge/merge-documents.ts'
import type { Side } from '../../merge/merge-lines.ts'
import type { Saved } from './saved.ts'
import type { Base } from './use-publishing.ts'

export interface Merging extends Merge {
  readonly baseText: string | undefined
  readonly error: unknown
  readonly choices: Choices
  readonly choose: (id: string, side: Side) => void
}

/** Merges the draft with `newer`, unless that is null. Choices hold only for the version that they were made against. */
export function useMerge(base: Base, mine: string, newer: Saved | null): Merging {
  const manifests = useAlgorithms()
  const [chosen, setChosen] = useState<Readonly<Record<number, Choices>>>({})
  const version = newer?.version ?? 0
  const choices = chosen[version] ?? {}
  const { data, error, isPlaceholderData } = useQuery({
    queryKey: ['merge', newer?.id, version, mine, choices],
    async queryFn() {
      const baseText = base.text ?? (await api.getDagVersion(newer?.id ?? '', base.version)).source
      const merge = await mergeDocuments({ base: baseText, mine, theirs: newer?.text ?? '' }, choices, {
        manifests,
        readBundle,
        storeBundle: async (files) => (await api.uploadBundle({ files })).id,
      })
      return { ...merge, baseText, version }
    },
    enabled: newer !== null,
    placeholderData: keepPreviousData,
    staleTime: Infinity,
    gcTime: 0,
  })
  return {
    text: isPlaceholderData ? null : (data?.text ?? null),
    conflicts: data?.version === version ? data.conflicts : [],
    baseText: base.text ?? data?.baseText,
    error,
    choices,
    choose: (id, side) => setChosen({ [version]: { ...choices, [id]: side } }),
  }
}
