import type { TaskChangeView } from '@celeriac/contracts/http'
import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { useTranslation } from 'react-i18next'
import { api, requests } from '../api/client.ts'
import { readQuery, useChange } from '../api/queries.ts'
import { Tag } from '../ui/tag.tsx'
import { Button } from '../ui/button.tsx'
import { Fault, Note } from '../ui/fault.tsx'
import { When } from '../ui/format.tsx'
import { Row } from '../ui/page.tsx'
import styles from './calls.module.css'
import { OutcomeGroups } from './outcome-groups.tsx'

const tones = { running: 'busy', finished: 'good', stopped: 'idle', interrupted: 'bad' } as const

export const useCallChanges = () =>
  useQuery({
    ...readQuery(requests.listTaskChanges()),
    refetchInterval: ({ state: { data } }) =>
      data?.items.some(({ state }) => state === 'running') === true && 1_000,
  })

export function StopChange({ change }: { readonly change: TaskChangeView }) {
  const { t } = useTranslation('tasks')
  const stop = useChange(() => api.stopTaskChange(change.id), 'task-changes')
  if (change.state !== 'running' || !change.may_stop) return null
  return (
    <>
      <Button isDisabled={stop.isPending || stop.isSuccess} onPress={() => stop.mutate(undefined)}>
        {t('change.stop')}
      </Button>
      <Fault error={stop.error} />
    </>
  )
}

/** Shows how bulk retries and revocations went, also after their page was closed. */
export function RecentChanges() {
  const { t } = useTranslation('tasks')
  const [isOpen, setOpen] = useState(false)
  const changes = useCallChanges().data?.items ?? []
  const [latest] = changes
  if (latest === undefined) return null
  const showState = ({ state }: TaskChangeView) => <Tag tone={tones[state]}>{t(`change.state.${state}`)}</Tag>
  return (
    <details className={styles['recent']} onToggle={({ currentTarget }) => setOpen(currentTarget.open)}>
      <summary>
        {t('change.recent')} {latest.state !== 'finished' && showState(latest)}
      </summary>
      {isOpen &&
        changes.map((change) => (
          <div key={change.id}>
            <Row>
              <strong>{t(`${change.action}.title`)}</strong>
              {showState(change)}
              <When at={change.started_at} />
              <span className="muted">{change.started_by}</span>
              <StopChange change={change} />
            </Row>
            {change.state === 'interrupted' && (
              <Note tone="warn">
                {t('change.repeat')} {change.error}
              </Note>
            )}
            <OutcomeGroups groups={change.groups} isPreview={false} />
          </div>
        ))}
    </details>
  )
}
