import type { RunView } from '@celeriac/contracts/http'
import { useQueries } from '@tanstack/react-query'
import { createContext, useContext, useEffect, useMemo, useState } from 'react'
import { useAlgorithms } from '../api/algorithms.ts'
import { api, ApiError, requests } from '../api/client.ts'
import { queryClient, readQuery, refresh } from '../api/queries.ts'
import { useEditor, useEditorState } from '../canvas/editor-state.ts'
import { emptyDocumentWith, readDocument } from '../document/document.ts'
import { readStored } from '../document/text-document.ts'
import { isFinalRun } from '../run/run-changes.ts'
import type { RunValues } from '../run/start/run-values.ts'
import { storeTrials, type KeptTrials } from './kept-trials.ts'
import { collectResults, listDatasetIds, type TrialResult } from './trial-results.ts'

/** Each remembered trial costs two requests when the editor opens. */
const mostTrials = 12

export interface Trials {
  readonly kept: KeptTrials
  /** The remembered runs that have loaded, newest first. */
  readonly runs: readonly RunView[]
  readonly results: ReadonlyMap<string, TrialResult>
  readonly add: (run: string, values: RunValues | null) => void
  /** Gives the document's name to the runs that started before it had one. */
  readonly adopt: (name: string) => Promise<void>
  readonly clear: () => void
}

export const TrialResultsContext = createContext<Trials['results']>(new Map())
export const useTrialResults = (): Trials['results'] => useContext(TrialResultsContext)

interface Answer<T> {
  readonly data: T | undefined
  readonly error: unknown
}

/** Retention deletes old runs. */
const isGone = ({ error }: Answer<unknown>): boolean => error instanceof ApiError && error.status === 404

const combine = <T>(answers: readonly Answer<T>[]) => ({
  loaded: answers.flatMap(({ data }) => data ?? []),
  gone: answers.map(isGone),
})

/** The trials of the open document, and the newest result of each operator. `key` names their place in the browser. */
export function useTrials(key: string, initial: () => KeptTrials): Trials {
  const editor = useEditor()
  const algorithms = useAlgorithms()
  const document = useEditorState((state) => state.document)
  const [kept, setKept] = useState(initial)
  useEffect(() => storeTrials(key, kept), [key, kept])

  const { loaded: runs, gone } = useQueries({
    queries: kept.runs.map((id) => readQuery(requests.getRun(id))),
    combine,
  })
  if (gone.includes(true)) setKept({ ...kept, runs: kept.runs.filter((_, index) => gone[index] !== true) })
  const wanted = new Map(runs.map((run) => [`${run.dag_id} ${run.dag_version}`, run]))
  const { loaded: versions } = useQueries({
    queries: [...wanted.values()].map(({ dag_id: dag, dag_version: version }) => ({
      ...readQuery(requests.getDagVersion(dag, version)),
      staleTime: Infinity,
    })),
    combine,
  })
  const documents = useMemo(() => {
    const empty = emptyDocumentWith(algorithms)
    return new Map(
      versions.map((each) => [`${each.id} ${each.version}`, readDocument(readStored(each), empty)]),
    )
  }, [versions, algorithms])
  const datasetIds = useMemo(() => {
    const ids = [...documents.values()].flatMap((ran) =>
      [...ran.operators.values()].flatMap((operator) => listDatasetIds(operator, ran)),
    )
    return [...new Set(ids)]
  }, [documents])
  const { loaded: datasets } = useQueries({
    queries: datasetIds.map((id) => readQuery(requests.getDataset(id))),
    combine,
  })
  const results = useMemo(() => {
    const trials = runs.flatMap((run) => {
      const ran = documents.get(`${run.dag_id} ${run.dag_version}`)
      return ran === undefined ? [] : [{ run, document: ran }]
    })
    return collectResults(trials, document, datasets)
  }, [runs, documents, document, datasets])

  const [latestId] = kept.runs
  const latest = runs.find(({ id }) => id === latestId)
  const isRunning = latest?.is_draft === true && !isFinalRun(latest.state)
  useEffect(() => {
    editor.set({ runningTrial: isRunning ? (latestId ?? null) : null })
    // The forms of Python steps mark the line of the last failure.
    if (!isRunning) void queryClient.invalidateQueries({ queryKey: ['last failure'] })
  }, [editor, isRunning, latestId])

  return {
    kept,
    runs,
    results,
    add(run, values) {
      const shown = new Set([...results.values()].map((result) => result.run.id))
      setKept((old) => ({
        ...old,
        values: values ?? old.values,
        runs: [run, ...old.runs.filter((id) => id !== run && shown.has(id))].slice(0, mostTrials),
      }))
    },
    async adopt(name) {
      const unnamed = runs.find((run) => run.dag_name === kept.scratchName)
      if (unnamed === undefined || name === kept.scratchName) return
      // If the name is taken, the runs keep the one that they have.
      await api.renameDag(unnamed.dag_id, { name, free_names: true }).then(
        () => refresh('runs'),
        () => undefined,
      )
    },
    clear: () => setKept((old) => ({ ...old, runs: [] })),
  }
}
