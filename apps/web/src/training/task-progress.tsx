import { hasTaskEnded } from '@celeriac/client'
import type { TaskView } from '@celeriac/contracts/http'
import { useTranslation } from 'react-i18next'
import { useAlgorithmName, useAlgorithms } from '../api/algorithms.ts'
import { api } from '../api/client.ts'
import { useChange } from '../api/queries.ts'
import { useWhyNot } from '../api/session.ts'
import { errorText } from '../text/server-text.ts'
import { Button } from '../ui/button.tsx'
import { Fault } from '../ui/fault.tsx'
import { Took } from '../ui/format.tsx'
import { Row, Stack } from '../ui/page.tsx'
import { State } from '../ui/state.tsx'
import { LinkButton } from '../ui/link-button.tsx'
import { Progress } from '../ui/progress.tsx'
import styles from './task-progress.module.css'

/** How far a run has come, stage by stage, as the operators tell it. */
export function TaskProgress({ task }: { readonly task: TaskView }) {
  const { t } = useTranslation('models')
  const { t: common } = useTranslation()
  const algorithms = useAlgorithms()
  const nameOf = useAlgorithmName()
  const whyNot = useWhyNot('editor')
  const cancel = useChange(() => api.cancelTask(task.id), 'tasks')
  const isOver = hasTaskEnded(task)
  return (
    <Stack>
      <Progress
        label={t(`task.${task.state}`)}
        share={task.progress.percent / 100}
        {...(task.state === 'FAILURE' && { tone: 'bad' as const })}
      />
      <ol className={styles['stages']}>
        {task.stages.map((stage) => {
          const manifest = algorithms.get(stage.algo_name)
          const { progress } = stage
          const isTelling = stage.state === 'running' && progress !== null && progress.total > 1
          return (
            <li key={stage.id}>
              <State state={stage.state} />
              <span>{manifest === undefined ? stage.id : nameOf(manifest)}</span>
              {isTelling && <small>{progress.message || `${progress.n} / ${progress.total}`}</small>}
            </li>
          )
        })}
      </ol>
      {task.error !== null && (
        <div role="alert" className={styles['error']}>
          <strong>{task.error.operator_id}</strong> {errorText(task.error)}
          {task.error.traceback !== null && (
            <details>
              <summary>{t('task.traceback')}</summary>
              <pre>{task.error.traceback}</pre>
            </details>
          )}
        </div>
      )}
      <Fault error={cancel.error} />
      <Row>
        {task.run_id !== null && (
          <LinkButton to="/runs/$run" params={{ run: task.run_id }}>
            {t('task.toRun')}
          </LinkButton>
        )}
        {!isOver && (
          <Button
            whyNot={whyNot}
            isDisabled={task.is_cancelling || cancel.isPending}
            onPress={() => cancel.mutate(undefined)}
          >
            {common(task.is_cancelling ? 'state.cancelling' : 'action.cancel')}
          </Button>
        )}
        <span className={styles['took']}>
          <Took from={task.started_at ?? task.created_at} to={task.finished_at} />
        </span>
      </Row>
    </Stack>
  )
}
