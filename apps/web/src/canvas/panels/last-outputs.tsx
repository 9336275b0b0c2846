import { useQuery } from '@tanstack/react-query'
import { Link } from '@tanstack/react-router'
import { useTranslation } from 'react-i18next'
import { useAlgorithms } from '../../api/algorithms.ts'
import { api } from '../../api/client.ts'
import { manifestOf, readDocument, type Operator } from '../../document/document.ts'
import { isEqual } from '../../document/json.ts'
import { readStored } from '../../document/text-document.ts'
import { OperatorOutputs } from '../../run/output/operator-outputs.tsx'
import { Note } from '../../ui/fault.tsx'
import { useFormats } from '../../ui/format.tsx'
import { Loaded } from '../../ui/loaded.tsx'
import { labelVersion } from '../../run/version-label.ts'

/** Each run that is looked into is a request. */
const mostRuns = 5

async function lastSuccess(dag: string, operator: string, signal: AbortSignal) {
  const { items } = await api.listRuns({ dag, limit: mostRuns }, { signal })
  for (const { id } of items) {
    const run = await api.getRun(id, { signal })
    const task = run.operators.find((each) => each.id === operator && each.state === 'succeeded')
    if (task === undefined) continue
    const version = await api.getDagVersion(run.dag_id, run.dag_version, { signal })
    return { run, task, params: readDocument(readStored(version)).operators.get(operator)?.params }
  }
  return null
}

/** Shows the outputs of an operator's last success. `dag` is null while nothing is published. */
export function LastOutputs({ dag, operator }: { readonly dag: string | null; readonly operator: Operator }) {
  const { t } = useTranslation('editor')
  const { short } = useFormats()
  const ports = manifestOf(useAlgorithms(), operator)?.outputs ?? []
  const last = useQuery({
    queryKey: ['last success', dag, operator.id],
    queryFn: ({ signal }) => (dag === null ? null : lastSuccess(dag, operator.id, signal)),
  })
  return (
    <Loaded from={last}>
      {(found) =>
        found === null ? (
          <Note>{t('data.none')}</Note>
        ) : (
          <>
            <Link
              to="/runs/$run"
              params={{ run: found.run.id }}
              search={{ operator: operator.id, view: 'outputs' }}
            >
              {t('data.of', {
                at: short(found.run.created_at),
                version: labelVersion(found.run.dag_version),
              })}
            </Link>
            {!isEqual(found.params, operator.params) && <Note tone="warn">{t('data.changed')}</Note>}
            <OperatorOutputs run={found.run.id} operator={found.task} ports={ports} />
          </>
        )
      }
    </Loaded>
  )
}
