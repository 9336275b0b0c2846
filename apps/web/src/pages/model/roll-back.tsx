import type { ModelRouteView } from '@celeriac/contracts/http'
import { championAlias, championToRestore, type ModelChange } from '@celeriac/core'
import { useQuery } from '@tanstack/react-query'
import { Undo2 } from 'lucide-react'
import { useTranslation } from 'react-i18next'
import { api } from '../../api/client.ts'
import { Fault } from '../../ui/fault.tsx'
import { SwitchButton } from './switch-button.tsx'
import { useIsComparing, VersionDiff } from './version-diff.tsx'

/** Applies the server's rule to the model's history. Returns null if there is no previous champion. */
async function findRollbackVersion(name: string): Promise<number | null> {
  const moves: Pick<ModelChange, 'kind' | 'previousVersion'>[] = []
  let cursor: string | undefined
  do {
    const page = await api.listModelChanges(name, { limit: 200, cursor })
    for (const { alias, kind, version, previous_version: previousVersion } of page.items)
      if (alias === championAlias && version !== previousVersion) moves.push({ kind, previousVersion })
    cursor = page.next_cursor ?? undefined
  } while (cursor !== undefined && championToRestore(moves) === null)
  return championToRestore(moves)
}

export function RollBack({ route: { name, revision, primary } }: { readonly route: ModelRouteView }) {
  const { t } = useTranslation('models')
  const target = useQuery({
    queryKey: ['rollback', name, revision],
    queryFn: () => findRollbackVersion(name),
  })
  const move = { name, from: primary?.version, to: target.data ?? undefined }
  const isComparing = useIsComparing(move)
  return (
    <SwitchButton
      name={name}
      label={t('rollback.button')}
      icon={Undo2}
      title={t(move.to === undefined ? 'rollback.title' : 'rollback.titleTo', { name, version: move.to })}
      meaning={t('rollback.meaning')}
      whyNot={target.data === null ? t('rollback.none') : null}
      isIncomplete={target.isLoading || isComparing}
      act={(options) => api.rollBackModel(name, options)}
    >
      <Fault error={target.error} onRetry={() => void target.refetch()} />
      <VersionDiff {...move} />
    </SwitchButton>
  )
}
