/** Checks documents without a server, with the server's parser. */
import type { DagVersionRecord } from '@celeriac/core'
import { parseDagDocument, type DagParseResult, type ParseDagOptions } from '@celeriac/dag'
import { checkDagCalls } from '@celeriac/workflows/calls'
import { checkDataFiles } from '../steps/data-files.ts'
import { inFile, isError, type FileProblem, type LoadedDag } from './loaded-dags.ts'

export interface CheckedDag extends LoadedDag {
  readonly parsed: DagParseResult
  readonly problems: readonly FileProblem[]
}

export function checkOffline(dag: LoadedDag, rules: ParseDagOptions): CheckedDag {
  const parsed = parseDagDocument(dag.text, rules)
  // A file that cannot be packed has no bundle either, which is not worth a second error.
  const reported = new Set(dag.problems.filter(isError).map(({ path }) => path))
  const found = (parsed.ok ? parsed.warnings : parsed.problems)
    .filter(({ path }) => !reported.has(path))
    .map((problem) => ({ ...problem, suggestion: problem.suggestion ?? null }))
  // Data is often missing from a checkout, so this does not make the document invalid.
  const unreadable = checkDataFiles(dag).map((problem) => ({
    ...problem,
    code: 'relative_path',
    severity: 'warning' as const,
  }))
  return {
    ...dag,
    parsed,
    problems: inFile(dag.file, [...dag.problems, ...dag.relocate(found), ...unreadable]),
  }
}

/** Checks the calls between these DAGs. Any other DAG may exist on the server. */
export async function checkCallsAmong(dags: readonly CheckedDag[]): Promise<FileProblem[]> {
  const records = dags.flatMap(({ parsed, text: source, file, relocate }) => {
    if (!parsed.ok || parsed.name === null) return []
    const { name, plan, document } = parsed
    const record: DagVersionRecord = {
      name,
      plan,
      source,
      document,
      dagId: name,
      version: 1,
      contentHash: '',
      createdAt: 0,
    }
    return [{ record, file, relocate }]
  })
  const byName = new Map(records.map(({ record }) => [record.name, record]))
  const problems: FileProblem[] = []
  for (const { record, file, relocate } of records) {
    const found = await checkDagCalls(record, {
      findDagVersion: ({ idOrName }) => Promise.resolve(byName.get(idOrName) ?? null),
    })
    problems.push(...inFile(file, relocate(found.filter(({ code }) => code !== 'unknown_dag'))))
  }
  return problems
}
