import type { IrisTrainingView } from '@celeriac/contracts/http'
import { Shapes } from 'lucide-react'
import { useState, type FormEvent } from 'react'
import { useTranslation } from 'react-i18next'
import { irisRequests } from './iris-requests.ts'
import { api } from '../../api/client.ts'
import { useChange, useRead } from '../../api/queries.ts'
import { useWhyNot } from '../../api/session.ts'
import { useSearchState } from '../../app/search.ts'
import { irisFault, irisRest, measures } from '../../models/iris.ts'
import { TaskProgress } from '../../training/task-progress.tsx'
import { useTask } from '../../training/use-task.ts'
import { Button } from '../../ui/button.tsx'
import { Fault } from '../../ui/fault.tsx'
import { TextField } from '../../ui/fields.tsx'
import { Loaded } from '../../ui/loaded.tsx'
import { Card, Row, Stack } from '../../ui/page.tsx'
import { Table, type Column } from '../../ui/table.tsx'
import { FlowerScatters } from './explore-flowers.tsx'

export function Clusters() {
  const { t } = useTranslation('iris')
  const [count, setCount] = useState('3')
  const [taskId, setTaskId] = useSearchState<string>('task', '')
  const task = useTask(taskId === '' ? null : taskId)
  const whyNot = useWhyNot('editor')
  const train = useChange(() => api.send(irisRequests.train({ cluster_number: count })), 'runs')
  const submit = (event: FormEvent): void => {
    event.preventDefault()
    if (whyNot === null) train.mutate(undefined, { onSuccess: ({ train_task_id: id }) => setTaskId(id) })
  }
  return (
    <Stack>
      <Card title={t('clusters')}>
        <form onSubmit={submit}>
          <Row>
            <TextField
              label={t('clusterNumber')}
              value={count}
              fault={irisFault(train.error, 'cluster_number')}
              onChange={(text) => {
                setCount(text)
                if (train.isError) train.reset()
              }}
            />
            <Button type="submit" look="main" icon={Shapes} isDisabled={train.isPending} whyNot={whyNot}>
              {t('start')}
            </Button>
          </Row>
        </form>
        <Fault error={irisRest(train.error)} />
        {taskId !== '' && <Loaded from={task}>{(loaded) => <TaskProgress task={loaded} />}</Loaded>}
      </Card>
      {task.data?.state === 'SUCCESS' && taskId !== '' && <Clustered taskId={taskId} />}
    </Stack>
  )
}

type ClusteredRow = IrisTrainingView['result'][number]

function Clustered({ taskId }: { readonly taskId: string }) {
  const { t } = useTranslation('iris')
  const training = useRead(irisRequests.getTraining(taskId))
  return (
    <Loaded from={training}>
      {({ result }) => (
        <>
          <FlowerScatters rows={result} colour="cluster" />
          <Table
            label={t('clusters')}
            rows={result}
            columns={[
              { title: '#', cell: (_, place) => place + 1, align: 'end', width: '60px' },
              ...measures.map((name): Column<ClusteredRow> => ({
                title: t(name),
                cell: (row) => row[name],
                align: 'end',
              })),
              { title: t('cluster'), cell: ({ cluster }) => cluster, align: 'end' },
            ]}
          />
        </>
      )}
    </Loaded>
  )
}
