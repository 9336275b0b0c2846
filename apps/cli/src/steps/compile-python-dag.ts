/** Compiles the `@dag` of a Python file on this machine. The scheduler gets only the document and its bundles. */
import type { ProblemView } from '@celeriac/contracts'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { access, mkdtemp, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { CliFault } from '../cli-fault.ts'
import type { Io } from '../io.ts'
import type { Target } from '../project/project-file.ts'
import { compilerEnvironment } from '../project/python-jobs.ts'
import type { OperatorBundle, PackedDocument } from './pack-document.ts'

type Compiled = { readonly error: string } | CompiledDag

/** The result that `celeriac/sdk/script_files.py` writes. */
export interface CompiledDag {
  readonly source: string
  readonly bundles: Readonly<Record<string, OperatorBundle>>
  /** For each line of the document, the line of the script. Empty if the DAG was imported from elsewhere. */
  readonly lines: readonly number[]
  readonly warnings?: readonly Pick<ProblemView, 'message' | 'line'>[]
}

/** `reference` is `FILE.py`, or `FILE.py:NAME` for one of several DAGs. */
export async function compilePythonDag(
  reference: string,
  target: Target | null,
  io: Io,
): Promise<PackedDocument> {
  const end = reference.lastIndexOf('.py') + '.py'.length
  const [script, name] = [reference.slice(0, end), reference.slice(end + 1)]
  await access(script)
  const { findDagCompiler } = await import('@celeriac/worker/python')
  const python = await findDagCompiler((line) => io.err(line))
  const folder = await mkdtemp(path.join(tmpdir(), 'celeriac-dag-'))
  try {
    const compiled = await runCompiler(python, path.join(folder, 'dag.json'), [script, name], target)
    if ('error' in compiled) throw new CliFault('invalid', compiled.error)
    return packCompiled(compiled)
  } finally {
    await rm(folder, { recursive: true, force: true })
  }
}

export function packCompiled(compiled: CompiledDag): PackedDocument {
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
}

async function runCompiler(
  python: string,
  result: string,
  args: readonly string[],
  target: Target | null,
): Promise<Compiled> {
  // -P keeps the current folder off the import path. The script prints to stderr, so that --json stays valid.
  const child = spawn(python, ['-P', '-m', 'celeriac.sdk', result, ...args], {
    env: compilerEnvironment(target),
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
