import type { DagGridView } from '@celeriac/contracts/http'
import { useMutation } from '@tanstack/react-query'
import { useNavigate } from '@tanstack/react-router'
import { Ellipsis } from 'lucide-react'
import { useId, useState } from 'react'
import { useTranslation } from 'react-i18next'
import { api, ApiError } from '../../api/client.ts'
import { refresh } from '../../api/queries.ts'
import { Dialog } from '../../ui/dialog.tsx'
import { Fault } from '../../ui/fault.tsx'
import { TextField } from '../../ui/fields.tsx'
import { MenuButton, type MenuEntry } from '../../ui/menu.tsx'
import { Stack } from '../../ui/page.tsx'

type Action = 'rename' | 'archive' | 'restore' | 'delete'

interface LifeCycleProps {
  readonly dag: DagGridView['dag']
  /** Gets the server's notes about a change. */
  readonly onChanged: (notes: readonly string[]) => void
}

export function LifeCycleMenu({
  mayEdit,
  items,
  ...props
}: LifeCycleProps & { readonly mayEdit: boolean; readonly items: readonly MenuEntry[] }) {
  const { t } = useTranslation('dags')
  const [action, setAction] = useState<Action | null>(null)
  const actions: readonly Action[] = props.dag.archived
    ? ['restore', 'rename', 'delete']
    : ['rename', 'archive']
  return (
    <>
      <MenuButton
        icon={Ellipsis}
        label={t('life.menu')}
        items={[
          ...items,
          ...actions.map((id) => ({
            id,
            label: t(`life.${id}.button`),
            isHidden: !mayEdit,
            act: () => setAction(id),
          })),
        ]}
      />
      {action !== null && <LifeCycleDialog {...props} action={action} onClose={() => setAction(null)} />}
    </>
  )
}

function LifeCycleDialog({
  dag,
  action,
  onChanged,
  onClose,
}: LifeCycleProps & { readonly action: Action; readonly onClose: () => void }) {
  const { t } = useTranslation('dags')
  const navigate = useNavigate()
  const form = useId()
  const [typed, setTyped] = useState(dag.name)
  const name = typed.trim()
  const change = useMutation({
    mutationFn(force: boolean) {
      if (action === 'rename') return api.renameDag(dag.id, { name })
      if (action === 'archive') return api.archiveDag(dag.id, { force })
      return action === 'restore' ? api.restoreDag(dag.id) : api.deleteDag(dag.id)
    },
    async onSuccess({ notes }) {
      if (action === 'delete') return navigate({ to: '/dags' })
      await refresh('dags', 'schedules', 'runs')
      onChanged(notes)
      return onClose()
    },
  })
  // Forcing is offered only after the server has named what it would break.
  const needsForce =
    action === 'archive' && change.error instanceof ApiError && change.error.code === 'CONFLICT_DAG_IN_USE'
  const isReady = !change.isPending && (action !== 'rename' || (name !== '' && name !== dag.name))
  return (
    <Dialog
      title={t(`life.${action}.title`, { name: dag.name })}
      onClose={onClose}
      confirm={{
        children: needsForce ? t('life.archive.force') : t(`life.${action}.button`),
        look: needsForce || action === 'delete' ? 'danger' : 'main',
        type: 'submit',
        form,
        isDisabled: !isReady,
      }}
    >
      <form
        id={form}
        onSubmit={(event) => {
          event.preventDefault()
          if (isReady) change.mutate(needsForce)
        }}
      >
        <Stack>
          <p>{t(`life.${action}.meaning`)}</p>
          {action === 'rename' && (
            <TextField label={t('life.rename.name')} value={typed} onChange={setTyped} autoFocus />
          )}
          <Fault error={change.error} />
        </Stack>
      </form>
    </Dialog>
  )
}
