import { hasTaskEnded } from '@celeriac/client'
import type { TaskView } from '@celeriac/contracts/http'
import { useQuery } from '@tanstack/react-query'
import { Link, useParams } from '@tanstack/react-router'
import { useTranslation } from 'react-i18next'
import { requests, type ApiError } from '../../api/client.ts'
import { readQuery } from '../../api/queries.ts'
import { isHistoryOff } from '../../calls/use-live-calls.ts'
import { Progress } from '../../ui/progress.tsx'
import { TaskProgress } from '../../training/task-progress.tsx'
import { Note } from '../../ui/fault.tsx'
import { When } from '../../ui/format.tsx'
import { Loaded } from '../../ui/loaded.tsx'
import { Card, Facts, Page } from '../../ui/page.tsx'
import { RevokeButton } from './call-actions.tsx'
import { CallDetails } from './call-details.tsx'
import { mayChange } from './workflow-tree.ts'

const pollMs = 2_000

export function TaskPage() {
  const { task: id } = useParams({ from: '/tasks/$task' })
  return <Task key={id} id={id} />
}

/** An id can name a run, such as a training, a recorded call, or a call that only the result backend knows. */
function Task({ id }: { readonly id: string }) {
  const { t } = useTranslation('tasks')
  const task = useQuery({
    ...readQuery(requests.getTask(id)),
    refetchInterval: ({ state: { data } }) => (data === undefined || hasTaskEnded(data) ? false : pollMs),
  })
  const isRun = Boolean(task.data?.run_id)
  const call = useQuery({
    ...readQuery(requests.getTaskCall(id)),
    enabled: task.data !== undefined && !isRun,
    refetchInterval: ({ state: { data } }) => (data !== undefined && mayChange(data) ? pollMs : false),
  })
  const isMissing = (error: Error | null): boolean => (error as ApiError | null)?.code === 'NOT_FOUND_TASK'

  if (call.data !== undefined)
    return (
      <CallDetails call={call.data} error={call.error} refetch={call.refetch}>
        {task.data?.state === 'PROGRESS' && (
          <Progress
            label={task.data.progress.message || t('state.running')}
            share={task.data.progress.percent / 100}
          />
        )}
      </CallDetails>
    )
  if (isMissing(task.error))
    return (
      <Page title={t('call.notFound')} actions={<RevokeButton id={id} />}>
        <Note>{t('call.notFoundHint', { id })}</Note>
        <Link to="/tasks">{t('call.all')}</Link>
      </Page>
    )
  if (task.data !== undefined && isRun) return <RunTask task={task.data} />
  if (task.data !== undefined && (isMissing(call.error) || isHistoryOff(call.error)))
    return (
      <Page title={t('field.call')}>
        <Note tone="warn">{t(isHistoryOff(call.error) ? 'historyOff' : 'call.unrecorded')}</Note>
        <Card>
          <Facts
            facts={[
              [t('field.id'), id],
              [t('field.state'), task.data.state],
              [t('field.finished'), <When key="at" at={task.data.finished_at} />],
            ]}
          />
        </Card>
      </Page>
    )
  return (
    <Page title={t('field.call')}>
      <Loaded from={task.data === undefined ? task : call}>{() => null}</Loaded>
    </Page>
  )
}

function RunTask({ task }: { readonly task: TaskView }) {
  const { t } = useTranslation('tasks')
  const model = task.result?.model
  return (
    <Page title={task.dag_name ?? task.id}>
      <Note>{t('call.isRun')}</Note>
      <Card>
        <TaskProgress task={task} />
        {model && (
          <Link to="/models/$model" params={{ model: model.name }}>
            {t('call.model', { name: model.name, version: model.version })}
          </Link>
        )}
      </Card>
    </Page>
  )
}
