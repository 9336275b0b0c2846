/** Compiles the `@dag` of a Python file on this machine. The scheduler gets only the document and its bundles. */
import type { BundleFiles, ProblemView } from '@celeriac/contracts'
import { builtinAlgorithmsDir } from '@celeriac/runtime'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { access, mkdtemp, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { CliFault } from '../cli-fault.ts'
import type { Io } from '../io.ts'
import type { PackedDocument } from './pack-document.ts'

/** The result that `celeriac/sdk/__main__.py` writes. */
type Compiled =
  | { readonly error: string }
  | {
      readonly source: string
      readonly bundles: Readonly<Record<string, { readonly operator: string; readonly files: BundleFiles }>>
      /** For each line of the document, the line of the script. Empty if the DAG was imported from elsewhere. */
      readonly lines: readonly number[]
      readonly warnings?: readonly Pick<ProblemView, 'message' | 'line'>[]
    }

/** `reference` is `FILE.py`, or `FILE.py:NAME` for one of several DAGs. */
export async function compilePythonDag(reference: string, io: Io): Promise<PackedDocument> {
  const end = reference.lastIndexOf('.py') + '.py'.length
  const [script, name] = [reference.slice(0, end), reference.slice(end + 1)]
  await access(script)
  const { findDagCompiler } = await import('@celeriac/worker/python')
  const python = await findDagCompiler((line) => io.err(line))
  const folder = await mkdtemp(path.join(tmpdir(), 'celeriac-dag-'))
  try {
    const compiled = await runCompiler(python, path.join(folder, 'dag.json'), [script, name])
    if ('error' in compiled) throw new CliFault('invalid', compiled.error)
    return {
      text: compiled.source,
      bundles: new Map(Object.entries(compiled.bundles)),
      problems: (compiled.warnings ?? []).map((warning) => ({
        ...warning,
        code: 'differs_in_run',
        severity: 'warning',
        column: null,
        path: '',
        suggestion: null,
      })),
      relocate: (found) =>
        found.map((problem) => ({
          ...problem,
          line: compiled.lines[(problem.line ?? 1) - 1] ?? null,
          column: null,
        })),
    }
  } finally {
    await rm(folder, { recursive: true, force: true })
  }
}

async function runCompiler(python: string, result: string, args: readonly string[]): Promise<Compiled> {
  const searched = [path.resolve(builtinAlgorithmsDir(), '../..'), process.env['PYTHONPATH']].filter(Boolean)
  // -P keeps the current folder off the import path. The script prints to stderr, so that --json stays valid.
  const child = spawn(python, ['-P', '-m', 'celeriac.sdk', result, ...args], {
    env: { ...process.env, PYTHONPATH: searched.join(path.delimiter) },
    stdio: ['ignore', 2, 2],
  })
  try {
    await once(child, 'exit')
    return JSON.parse(await readFile(result, 'utf8')) as Compiled
  } catch (cause) {
    throw new CliFault('usage', `${python} did not compile ${args[0]}`, {
      hint: 'set CELERIAC_PYTHON to a working Python 3.11 or newer',
      cause,
    })
  }
}
