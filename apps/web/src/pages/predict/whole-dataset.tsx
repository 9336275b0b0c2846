import type { BodyOf } from '@celeriac/client'
import type { TaskView } from '@celeriac/contracts/http'
import { Sparkles } from 'lucide-react'
import { useState } from 'react'
import { useTranslation } from 'react-i18next'
import { api, requests } from '../../api/client.ts'
import { useChange, useRead } from '../../api/queries.ts'
import { useMay } from '../../api/session.ts'
import { useSearchState } from '../../app/search.ts'
import { ColumnChoice } from '../../training/column-choice.tsx'
import { DatasetSelect, useDataset } from '../../datasets/dataset-select.tsx'
import { fieldFaults } from '../../training/field-faults.ts'
import { TaskProgress } from '../../training/task-progress.tsx'
import { useTask } from '../../training/use-task.ts'
import { useRunKey } from '../../run/start/run-key.ts'
import { createOutputSource } from '../../table/table-source.ts'
import { TableViewer } from '../../table/table-viewer.tsx'
import { Button } from '../../ui/button.tsx'
import { Fault } from '../../ui/fault.tsx'
import { Checkbox } from '../../ui/fields.tsx'
import { Loaded } from '../../ui/loaded.tsx'
import { Card, Row, Stack } from '../../ui/page.tsx'
import type { WayProps } from './one-row.tsx'
import styles from './predict.module.css'

/** All rows of a data set, as a run. The task is in the address: it goes on when the page is left. */
export function WholeDataset({ model, version }: WayProps) {
  const { t } = useTranslation('models')
  const { t: common } = useTranslation()
  const [taskId, setTaskId] = useSearchState<string>('task', '')
  const [id, setId] = useState<number | null>(null)
  const [picked, setKeep] = useState<readonly string[] | null>(null)
  const { data: dataset } = useDataset(id)
  const keep = picked?.filter((name) => dataset?.columns.some((column) => column.name === name)) ?? null
  const [explain, setExplain] = useState(false)
  const task = useTask(taskId === '' ? null : taskId)
  const maySubmit = useMay('editor')
  const runKey = useRunKey()
  const submit = useChange(
    (body: object) =>
      api.batchPredict(model.name, body as BodyOf<'batchPredict'>, { idempotencyKey: runKey.of(body) }),
    'runs',
  )
  const faults = fieldFaults(submit.error, ['dataset', 'keep'])
  const start = (): void =>
    submit.mutate(
      {
        dataset: id,
        format: 'csv',
        ...(version !== null && { version }),
        ...(keep !== null && { keep }),
        ...(explain && { explain }),
      },
      {
        onSuccess: ({ task_id: started }) => {
          runKey.renewSoon()
          setTaskId(started)
        },
      },
    )
  return (
    <div className={styles['sides']}>
      <Card title={t('predict.data')}>
        <DatasetSelect
          value={id}
          fault={faults.at('dataset')}
          onChange={(next) => {
            setId(next)
            submit.reset()
          }}
        />
        {dataset !== undefined && (
          <ColumnChoice
            label={t('predict.keep')}
            columns={dataset.columns}
            value={keep ?? dataset.columns.map(({ name }) => name)}
            fault={faults.at('keep')}
            onChange={setKeep}
          />
        )}
        <Row>
          <Button
            look="main"
            icon={Sparkles}
            isDisabled={dataset === undefined || submit.isPending}
            whyNot={maySubmit ? null : common('needsRole', { role: 'editor' })}
            onPress={start}
          >
            {t('predict.submitData')}
          </Button>
          <Checkbox label={t('predict.explain')} isSelected={explain} onChange={setExplain} />
        </Row>
        <Fault error={faults.rest} />
      </Card>
      <Stack>
        <Card title={t('train.progress')}>
          {taskId === '' ? (
            <p className={styles['hint']}>{t('predict.noTask')}</p>
          ) : (
            <Loaded from={task}>{(loaded) => <TaskProgress task={loaded} />}</Loaded>
          )}
        </Card>
        {task.data !== undefined && task.data.result !== null && taskId !== '' && <Scored task={task.data} />}
      </Stack>
    </div>
  )
}

function Scored({ task: { run_id: run, result } }: { readonly task: TaskView }) {
  const { t } = useTranslation('models')
  const table = result?.outputs.find(({ type }) => type === 'Table')
  const place = [run ?? '', table?.operator_id ?? '', table?.port ?? 0] as const
  const output = useRead(requests.getOutput(...place), { isOff: table === undefined })
  return (
    <Card title={t('predict.result')}>
      <Loaded from={output}>
        {(loaded) => <TableViewer source={createOutputSource(place[0], loaded)} />}
      </Loaded>
    </Card>
  )
}
