/** Has Python and DuckDB parse the code of documents, on this machine. The scheduler never reads code. */
import { isMapping, type JsonValue } from '@celeriac/core'
import { defaultDagLimits, nodeAt, problemCodes, ProblemList, readYaml } from '@celeriac/dag'
import type { AlgorithmCatalog, YamlNode } from '@celeriac/dag'
import { dirname, join } from 'node:path'
import { installedAlgorithms } from '../installed-algorithms.ts'
import {
  fileError,
  inFile,
  mayHoldCode,
  sortProblems,
  type FileProblem,
  type LoadedDag,
} from './loaded-dags.ts'
import { runPythonJob } from './python-jobs.ts'
import { omitSilencedBy } from './silenced-problems.ts'

type Language = 'python' | 'duckdb' | 'expression' | 'bound'
type Path = readonly (string | number)[]

interface Finding {
  readonly index: number
  readonly code: 'code_syntax' | 'doubtful_sql' | 'unchecked_code'
  readonly line: number
  readonly message: string
}

interface Snippet {
  readonly language: Language
  readonly text: string
  /** Moves a problem from a line of the snippet to the user's file. */
  readonly place: (problem: FileProblem) => FileProblem[]
}

export async function checkCode(
  dags: readonly LoadedDag[],
  known?: AlgorithmCatalog,
): Promise<FileProblem[]> {
  const suspects = dags.filter(mayHoldCode)
  if (suspects.length === 0) return []
  const algorithms = known ?? (await installedAlgorithms(null))
  const snippets = suspects.flatMap((dag) =>
    [...listWritten(dag, algorithms), ...listBundled(dag)].map((snippet): Snippet => ({
      ...snippet,
      place: (problem) => omitSilencedBy(dag.text, snippet.place(problem)),
    })),
  )
  if (snippets.length === 0) return []
  const python = await (await import('@celeriac/worker/python')).findPresentPython()
  const findings: Finding[] = []
  try {
    for await (const finding of runPythonJob<Finding>(python, 'check', { snippets })) findings.push(finding)
  } catch {
    const message = `Python and SQL were not checked, because ${python} is no working Python 3.11 or newer; run celeriac setup, or set CELERIAC_PYTHON`
    findings.push({ index: 0, code: 'unchecked_code', line: 1, message })
  }
  return sortProblems(
    findings.flatMap(
      ({ index, code, line, message }) =>
        snippets[index]?.place({
          ...fileError('', code, message, line),
          severity: problemCodes[code].severity,
        }) ?? [],
    ),
  )
}

/** For a single file. Workers may have a newer Python than this machine, and released commands accept such a document. */
export const warnOfCode = async (
  dags: readonly LoadedDag[],
  known?: AlgorithmCatalog,
): Promise<FileProblem[]> =>
  (await checkCode(dags, known)).map((problem) => ({ ...problem, severity: 'warning' }))

/** The modules of a Python DAG were parsed when it was compiled. */
function listBundled({ file, bundles }: LoadedDag): Snippet[] {
  if (/\.py(?::[\w-]+)?$/.test(file)) return []
  return [...bundles.values()]
    .flatMap(({ files, origins = {} }) =>
      Object.entries(origins).map(([name, path]) => [path, files[name]] as const),
    )
    .flatMap(([path, content]): Snippet[] => {
      if (typeof content !== 'string') return []
      return [
        {
          language: 'python',
          text: content,
          place: (problem) => inFile(join(dirname(file), path), [problem]),
        },
      ]
    })
}

function listWritten({ text, file, relocate }: LoadedDag, algorithms: AlgorithmCatalog): Snippet[] {
  const places = new ProblemList(text, defaultDagLimits.problems)
  const root = readYaml(text, defaultDagLimits, places)
  const details = root && nodeAt(root, 'dag', 'operator_details')
  if (root === null || details?.kind !== 'mapping') return []
  places.locateIn(root)
  const collect = (
    node: YamlNode | undefined,
    schema: JsonValue | undefined,
    path: Path,
    ownFile?: JsonValue,
  ): Snippet[] => {
    if (node === undefined || !isMapping(schema)) return []
    if (node.kind === 'sequence')
      return node.items.flatMap((item, at) => collect(item, schema['items'], [...path, at]))
    const { properties, contentMediaType: type, 'x-dialect': dialect } = schema
    if (node.kind === 'mapping')
      return Object.entries(isMapping(properties) ? properties : {}).flatMap(([key, spec]) =>
        collect(nodeAt(node, key), spec, [...path, key], node.value['file']),
      )
    const { value, form } = node
    const language = type === 'text/x-python' ? 'python' : dialect
    if (typeof value !== 'string' || (language !== 'python' && language !== 'duckdb' && language !== 'bound'))
      return []
    const place = (problem: FileProblem): FileProblem[] => {
      if (typeof ownFile === 'string' && language === 'bound')
        return inFile(join(dirname(file), ownFile), [problem])
      const start = places.locate(path)
      // The place of a block is that of its first word.
      const blank = (/^\s*/.exec(value)?.[0] ?? '').split('\n').length
      const inner =
        form === 'literal' && !node.isAlias
          ? { line: start.line + (problem.line ?? 1) - blank, column: 1 }
          : {}
      return inFile(file, relocate([{ ...problem, ...start, ...inner }]))
    }
    if (path.at(-1) === 'where') return [{ language, text: `SELECT 1 WHERE ${value}`, place }]
    return [{ language: path.at(-1) === 'expression' ? 'expression' : language, text: value, place }]
  }
  return [...details.entries].flatMap(([id, { node }]) => {
    const [path, name] = [['dag', 'operator_details', id], nodeAt(node, 'algo_name')?.value]
    return typeof name === 'string'
      ? collect(nodeAt(node, 'params'), algorithms.get(name)?.params, [...path, 'params'])
      : collect(nodeAt(node, 'wait', 'sql'), { 'x-dialect': 'bound' }, [...path, 'wait', 'sql'])
  })
}
