/** Runs the packer on a machine that has only Node.js. Pyodide is CPython in WebAssembly, and needs no network for this. */
import { spawnSync } from 'node:child_process'
import { realpathSync } from 'node:fs'
import { createRequire } from 'node:module'
import { dirname, parse, sep } from 'node:path'
import { CliFault } from '../cli-fault.ts'
import { findPythonSources } from '../project/python-jobs.ts'

/** Pyodide's own declarations need those of a browser. */
interface Pyodide {
  mountNodeFS(inside: string, outside: string): void
  runPython(code: string): (sources: string, jobs: string, git: typeof runGit) => string
}

const program = `
def run(sources, jobs, git):
    import json, sys
    sys.dont_write_bytecode = True
    sys.path.insert(0, sources)
    from celeriac.sdk.packing.jobs import run_jobs
    return json.dumps(list(run_jobs(json.loads(jobs), lambda folder, args: git(folder, *args))))
run
`

/** Pyodide cannot start a process. */
function runGit(folder: string, ...args: string[]): string | undefined {
  const { status, stdout } = spawnSync('git', args, {
    cwd: folder,
    encoding: 'utf8',
    maxBuffer: 64 * 1_048_576,
  })
  return status === 0 ? stdout : undefined
}

export async function runInPyodide<Result>(jobs: readonly object[]): Promise<Result[]> {
  try {
    const pyodide = await startPyodide()
    // Pyodide has a file system of its own, in which each drive of this machine becomes a folder.
    const drives: string[] = []
    const toInside = (outside: string): string => {
      const path = realpathSync(outside)
      const { root } = parse(path)
      if (!drives.includes(root)) pyodide.mountNodeFS(`/drive${drives.push(root) - 1}`, root)
      return `/drive${drives.indexOf(root)}/${path.slice(root.length).replaceAll(sep, '/')}`
    }
    const toOutside = (path: string): string =>
      path.replace(/^\/drive(\d+)\/?/, (_, index: string) => drives[Number(index)] ?? '')
    const moved = jobs.map((job) => ('home' in job ? { ...job, home: toInside(String(job.home)) } : job))
    const answer = pyodide.runPython(program)(
      toInside(findPythonSources()),
      JSON.stringify(moved),
      (folder, ...args) => runGit(toOutside(folder), ...args),
    )
    return JSON.parse(answer) as Result[]
  } catch (cause) {
    throw new CliFault('usage', 'the files of the operators could not be packed', {
      hint: 'set CELERIAC_PYTHON to a working Python 3.11 or newer',
      cause,
    })
  }
}

/** It loads its WebAssembly from its own folder, so it stays out of our bundles. */
function startPyodide(): Promise<Pyodide> {
  const load = createRequire(import.meta.url)
  const { loadPyodide } = load('pyodide') as { loadPyodide: (options: object) => Promise<Pyodide> }
  return loadPyodide({ indexURL: dirname(load.resolve('pyodide')) })
}
