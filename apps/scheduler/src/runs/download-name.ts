import type { RunView } from '@celeriac/contracts'
import { listResultTables } from '@celeriac/core'
import { maxExportNameLength } from '../http/table-answers.ts'

/** Names a table after its DAG and due date. Only the single result of a whole run needs no operator in its name. */
export function nameDownload(run: RunView, operatorId: string, port: number): string {
  const [result, ...others] = listResultTables(run.operators)
  const isWhole = run.state === 'succeeded' && run.is_partial !== true
  const isOnlyResult = isWhole && result?.operator.id === operatorId && others.length === 0
  const date = run.context?.due_date ?? run.created_at.slice(0, 10)
  const place = isOnlyResult ? '' : `-${operatorId.slice(-36)}${port === 0 ? '' : `-${port}`}`
  const end = `-${date}${place}`
  // A long name of the DAG must not push the date out.
  return (
    Array.from(run.dag_name)
      .slice(0, maxExportNameLength - end.length)
      .join('') + end
  )
}
