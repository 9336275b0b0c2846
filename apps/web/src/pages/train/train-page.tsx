import { useRef } from 'react'
import { useTranslation } from 'react-i18next'
import { useSearchState } from '../../app/search.ts'
import { TaskProgress } from '../../training/task-progress.tsx'
import { useTask } from '../../training/use-task.ts'
import { Loaded } from '../../ui/loaded.tsx'
import { Card, Page } from '../../ui/page.tsx'
import { TrainForm, type TrainFormHandle } from './train-form.tsx'
import styles from './train.module.css'
import { Trained } from './trained.tsx'

/** Data set and task are in the address: whoever reloads, or is sent the link, sees the same training go on. */
export function TrainPage() {
  const { t } = useTranslation('models')
  const [data, setData] = useSearchState<string>('data', '')
  const [taskId, setTaskId] = useSearchState<string>('task', '')
  const results = useRef<HTMLDivElement>(null)
  const form = useRef<TrainFormHandle>(null)
  const started = (id: string): void => {
    setTaskId(id)
    // The button is at the end of a long form, progress at the top of the page.
    results.current?.scrollIntoView({ block: 'start' })
  }
  const task = useTask(taskId === '' ? null : taskId)
  return (
    <Page title={t('train.title')}>
      <div className={styles['sides']}>
        <TrainForm
          ref={form}
          dataset={data === '' ? null : Number(data)}
          onDataset={(id) => setData(String(id))}
          onStarted={started}
        />
        <div ref={results} className={styles['results']}>
          <Card title={t('train.progress')}>
            {taskId === '' ? (
              <p className="muted">{t('train.nothing')}</p>
            ) : (
              <Loaded from={task}>{(loaded) => <TaskProgress task={loaded} />}</Loaded>
            )}
          </Card>
          {taskId !== '' && task.data !== undefined && task.data.result !== null && (
            <Trained task={task.data} onLeaveOut={(columns) => form.current?.leaveOut(columns)} />
          )}
        </div>
      </div>
    </Page>
  )
}
