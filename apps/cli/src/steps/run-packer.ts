/** Calls the packer, `celeriac/sdk/packing`. It is written in Python because the SDK must work without Node.js. */
import type { BundleFiles } from '@celeriac/contracts'
import { isMapping, type JsonValue } from '@celeriac/core'
import { resolve } from 'node:path'
import { runPythonJob } from '../project/python-jobs.ts'
import { normalizePath } from './project-folder.ts'
import type { WrittenStep } from './written-steps.ts'

interface PackJob {
  /** The folder of the document. */
  readonly home: string
  readonly path: string
  readonly is_folder: boolean
  readonly arguments: JsonValue
  readonly ports: readonly string[]
}

export interface PackedStep {
  /** Empty if a note is an error. */
  readonly id: string
  /** The operator's `file` or `folder` in the published document. */
  readonly path: string
  readonly notes: readonly { readonly message: string; readonly is_error: boolean }[]
  readonly bundle: {
    readonly files: BundleFiles
    /** The libraries that the code cannot run without. */
    readonly imports: readonly string[]
    /** The path of each module from the document's folder. */
    readonly origins?: Readonly<Record<string, string>>
    /** The files and folders that the code wants, but that are ignored or refused. */
    readonly left_behind?: readonly string[]
    /** The assignment of each variable that a `@dag` file derives from `__file__`. */
    readonly path_variables?: Readonly<Record<string, string>>
  }
}

export function describeJob({ file, fileKey, params }: WrittenStep, folder: string): PackJob {
  const { script, args, params: values, inputs, outputs } = params.value
  return {
    home: resolve(folder),
    path: normalizePath(file ?? ''),
    is_folder: fileKey === 'folder',
    arguments: (script === true ? args : values) ?? null,
    ports: [inputs, outputs]
      .flatMap((ports): readonly JsonValue[] => (Array.isArray(ports) ? ports : []))
      .flatMap((port) => (isMapping(port) && typeof port['path'] === 'string' ? port['path'] : [])),
  }
}

/** Returns a result for each job. Equal jobs are done once. */
export async function runPacker(jobs: readonly PackJob[]): Promise<PackedStep[]> {
  const distinct = new Map(jobs.map((job) => [JSON.stringify(job), job]))
  const results = jobs.length === 0 ? [] : await runJobs<PackedStep>([...distinct.values()])
  const byJob = new Map([...distinct.keys()].map((key, index) => [key, results[index]]))
  return jobs.flatMap((job) => byJob.get(JSON.stringify(job)) ?? [])
}

type Merged = { readonly merged: string | null; readonly fault?: string }

/** Joins the parts of one Python file. `merged` is null if they contradict each other, or cannot be parsed. */
export const mergeExcerpts = async (excerpts: readonly string[]): Promise<Merged> =>
  (await runJobs<Merged>([{ excerpts }]))[0] ?? { merged: null }

async function runJobs<Result>(
  jobs: readonly (PackJob | { excerpts: readonly string[] })[],
): Promise<Result[]> {
  const { findPresentPython, isPythonMissing } = await import('@celeriac/worker/python')
  const python = await findPresentPython()
  const results: Result[] = []
  try {
    for await (const result of runPythonJob<Result>(python, 'pack', jobs)) results.push(result)
    if (results.length === jobs.length) return results
  } catch (fault) {
    // Pyodide has another version of Python, so it must not hide a fault of the user's own.
    if (!(await isPythonMissing(python))) throw fault
  }
  return (await import('./pyodide-packer.ts')).runInPyodide(jobs)
}
