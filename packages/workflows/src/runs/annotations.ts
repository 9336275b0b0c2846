import type { AnnotateRunBody, RunAnnotationsView } from '@celeriac/contracts'
import type { ExperimentStore, RunAnnotations } from '@celeriac/core'
import { isoOf } from '@celeriac/runtime'
import { runNotFound } from './change-run.ts'

/** Throws NOT_FOUND_RUN. */
export async function readAnnotations(runId: string, store: ExperimentStore): Promise<RunAnnotationsView> {
  const [found] = (await store.findRunAnnotations([runId])).values()
  return annotationsView(runId, found ?? null)
}

/** Throws NOT_FOUND_RUN, and VALIDATION_BODY_INVALID if the run would have too many tags. */
export async function annotateRun(
  runId: string,
  { add_tags: addTags, remove_tags: removeTags, note }: AnnotateRunBody,
  by: string,
  store: ExperimentStore,
): Promise<RunAnnotationsView> {
  return annotationsView(runId, await store.annotateRun({ runId, addTags, removeTags, note, by }))
}

function annotationsView(runId: string, annotations: RunAnnotations | null): RunAnnotationsView {
  if (annotations === null) throw runNotFound(runId)
  const { tags, note } = annotations
  return { run_id: runId, tags, note: note && { ...note, at: isoOf(note.at) } }
}
