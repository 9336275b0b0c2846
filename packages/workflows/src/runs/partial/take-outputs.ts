/**
 * Gives a partial run its own names for the files that it takes, so that retention can treat every run by itself. Data
 * is hard-linked. Sidecars and commit markers name other artifacts of their run, so these are taken too, and the names
 * are rewritten.
 */
import { isBelow, pathOf, type ArtifactLayout, guard } from '@celeriac/artifacts'
import { AppError, type DagPlan, type SettledTask, type TaskResult } from '@celeriac/core'
import { access, copyFile, link, mkdir, open, readdir, readFile, stat, writeFile } from 'node:fs/promises'
import { dirname, join, relative } from 'node:path'

const sidecarFile = 'sidecar.json'
const markerFile = '_committed.json'
/** A round trip through JSON.parse would turn the label 1.0 into 1 and round large integers, so texts are edited. */
const jsonText = /"[^"\\]*(?:\\.[^"\\]*)*"/g

const exists = (path: string): Promise<boolean> =>
  access(path).then(
    () => true,
    () => false,
  )
const parentOf = (uri: string): string => uri.slice(0, uri.lastIndexOf('/'))

/** An executor of the user's may keep outputs outside the artifact store. Those are believed to be there. */
export async function hasFiles({ outputs }: TaskResult, artifacts: ArtifactLayout): Promise<boolean> {
  for (const { uri } of Object.values(outputs))
    if (isBelow(artifacts.root, uri) && !(await exists(pathOf(uri)))) return false
  return true
}

interface Taking {
  readonly runId: string
  readonly sourceId: string
  readonly plan: DagPlan
  readonly settled: readonly SettledTask[]
}

/** Returns the tasks with their new outputs. Throws CONFLICT_OUTPUTS_UNAVAILABLE, STORE_FULL and STORE_UNAVAILABLE. */
export async function takeOutputs(
  { runId, sourceId, plan, settled }: Taking,
  artifacts: ArtifactLayout,
): Promise<SettledTask[]> {
  const copy = new LinkedCopy(artifacts.runPrefix(sourceId))
  const attemptOf = (run: string, ordinal: number): string =>
    artifacts.attemptPrefix({ runId: run, operatorId: plan.operators[ordinal]?.id ?? '', attempt: 1 })
  for (const { ordinal, result } of settled) {
    const ownFolder = parentOf(attemptOf(sourceId, ordinal))
    const own = Object.values(result.outputs).find(({ uri }) => parentOf(parentOf(uri)) === ownFolder)
    if (own !== undefined) copy.place(parentOf(own.uri), attemptOf(runId, ordinal))
  }
  const tasks: SettledTask[] = []
  for (const task of settled) {
    const home = attemptOf(runId, task.ordinal)
    const outputs = JSON.parse(
      copy.rewrite(JSON.stringify(task.result.outputs), home),
    ) as TaskResult['outputs']
    const isOurs = ['local', 'dc'].includes(plan.operators[task.ordinal]?.executor ?? '')
    if (!(await guard(() => copy.complete(home, isOurs))))
      throw new AppError(
        'CONFLICT_OUTPUTS_UNAVAILABLE',
        `outputs of run ${sourceId} were removed; run the whole DAG`,
      )
    tasks.push({ ...task, result: { ...task.result, outputs } })
  }
  return tasks
}

class LinkedCopy {
  readonly #source: string
  /** The new URI of each attempt's folder, by its old one. */
  readonly #places = new Map<string, string>()
  readonly #seen = new Set<string>()
  readonly #waiting: { readonly from: string; readonly to: string }[] = []

  constructor(sourcePrefix: string) {
    this.#source = sourcePrefix
  }

  place(from: string, to: string): void {
    this.#places.set(from, to)
  }

  /**
   * Moves the references in a JSON text to the new run. An attempt that has no task there, such as one that a rerun has
   * replaced, goes into the folder `home`, where retention finds it.
   */
  rewrite(json: string, home: string): string {
    return json.replaceAll(jsonText, (token) => {
      if (!token.includes('/runs/')) return token
      const uri = JSON.parse(token) as string
      const attempt = parentOf(uri)
      if (!isBelow(this.#source, attempt) || !isBelow(attempt, uri)) return token
      const place = this.#places.get(attempt) ?? `${home}/lineage-${this.#places.size}`
      const moved = place + uri.slice(attempt.length)
      this.#places.set(attempt, place)
      if (!this.#seen.has(uri)) this.#waiting.push({ from: pathOf(uri), to: pathOf(moved) })
      this.#seen.add(uri)
      return JSON.stringify(moved)
    })
  }

  /** Brings over all that was referred to. Returns false if something is gone, since retention may be at work. */
  async complete(home: string, isOurs: boolean): Promise<boolean> {
    try {
      for (let next = this.#waiting.pop(); next !== undefined; next = this.#waiting.pop())
        await this.#takeArtifact(next.from, next.to, home, isOurs)
      return true
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return false
      throw error
    }
  }

  /** Only the executors that are ours are known to write a sidecar and a marker. */
  async #takeArtifact(from: string, to: string, home: string, isOurs: boolean): Promise<void> {
    if ((await stat(from)).isFile()) return linkOrCopy(from, to)
    await mkdir(to, { recursive: true })
    for (const entry of await readdir(from, { recursive: true, withFileTypes: true })) {
      const name = relative(from, join(entry.parentPath, entry.name))
      if (entry.isFile() && name !== sidecarFile) await linkOrCopy(join(from, name), join(to, name))
    }
    for (const name of [sidecarFile, join('..', markerFile)]) {
      if (!isOurs && !(await exists(join(from, name)))) continue
      const json = await readFile(join(from, name), 'utf8')
      await writeFile(join(to, name), this.rewrite(json, home), { flush: true })
      const { files = [] } = JSON.parse(json) as { readonly files?: readonly string[] }
      for (const file of files) await access(join(to, file))
    }
  }
}

/** Not every file system has hard links, and each limits their number. */
async function linkOrCopy(from: string, to: string): Promise<void> {
  await mkdir(dirname(to), { recursive: true })
  await link(from, to).catch(async (error: unknown) => {
    if ((error as NodeJS.ErrnoException).code === 'EEXIST') return
    await copyFile(from, to)
    const file = await open(to)
    try {
      await file.sync()
    } finally {
      await file.close()
    }
  })
}
