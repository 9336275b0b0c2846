import { Sparkles } from 'lucide-react'
import { useState } from 'react'
import { useTranslation } from 'react-i18next'
import { useChange } from '../../api/queries.ts'
import { askModel, type Answer } from '../../models/ask-model.ts'
import { readPastedRows, type PastedRows as Read } from '../../models/pasted-rows.ts'
import { rowFaults } from '../../models/row-faults.ts'
import { inputsOf, textOf, type Input } from '../../models/signature.ts'
import { useSampleRows } from '../../models/use-sample-rows.ts'
import { Button } from '../../ui/button.tsx'
import { Fault, Note } from '../../ui/fault.tsx'
import { Checkbox, TextField } from '../../ui/fields.tsx'
import { useFormats } from '../../ui/format.tsx'
import { Card, Row, Stack } from '../../ui/page.tsx'
import { Table } from '../../ui/table.tsx'
import { AnswerWarnings } from './answer-warnings.tsx'
import { explanationOf, ExplanationView, MainReasons } from './explanation-view.tsx'
import type { WayProps } from './one-row.tsx'
import styles from './predict.module.css'

/** As many as one request may have. */
const mostRows = 1_000
const mostFaults = 8

interface PastedRowsProps extends WayProps {
  readonly text: string
  readonly setText: (text: string) => void
}

export function PastedRows({ model, version, text, setText }: PastedRowsProps) {
  const { t } = useTranslation('models')
  const { duration } = useFormats()
  const inputs = inputsOf(model)
  const columns = inputs.map(({ name }) => name)
  const { data: samples = [] } = useSampleRows(model)
  const read = readPastedRows(text, inputs)
  const [explain, setExplain] = useState(false)
  const ask = useChange(askModel)
  const isReady = read.rows.length > 0 && read.rows.length <= mostRows && read.faults.length === 0
  const example = (): void => {
    const lines = samples.slice(0, 5).map((row) => columns.map((name) => textOf(row[name])).join('\t'))
    setText([columns.join('\t'), ...lines].join('\n'))
    ask.reset()
  }
  return (
    <Stack>
      <Card
        title={t('predict.paste')}
        actions={samples.length > 0 && <Button onPress={example}>{t('predict.example')}</Button>}
      >
        <TextField
          label={t('predict.cells')}
          hint={t('predict.cellsHint')}
          lines={8}
          isMono
          value={text}
          placeholder={columns.join('\t')}
          onChange={(next) => {
            setText(next)
            ask.reset()
          }}
        />
        <Faults read={read} />
        <Row>
          <Button
            look="main"
            icon={Sparkles}
            isDisabled={!isReady || read.missing.length > 0 || ask.isPending}
            onPress={() => ask.mutate({ model: model.name, version, rows: read.rows, columns, explain })}
          >
            {t('predict.submitRows', { count: read.rows.length })}
          </Button>
          <Checkbox label={t('predict.explain')} isSelected={explain} onChange={setExplain} />
        </Row>
        {rowFaults(ask.error).map(({ row, column, expected, got }) => (
          <Note key={`${row} ${column}`} tone="warn">
            {t('predict.rowFault', { row: row + 1, column })} {t('cell.refused', { expected, got })}
          </Note>
        ))}
        {rowFaults(ask.error).length === 0 && <Fault error={ask.error} />}
      </Card>
      {ask.data !== undefined && (
        <Card title={`${t('predict.answers')}${ask.data.ms === null ? '' : ` · ${duration(ask.data.ms)}`}`}>
          <AnswerWarnings answer={ask.data} />
          <Answers answer={ask.data} rows={read.rows} inputs={inputs} />
        </Card>
      )}
    </Stack>
  )
}

function Faults({ read: { rows, faults, missing } }: { readonly read: Read }) {
  const { t } = useTranslation('models')
  if (missing.length > 0)
    return <Note tone="warn">{t('predict.noColumn', { columns: missing.join(', ') })}</Note>
  if (rows.length > mostRows) return <Note tone="warn">{t('predict.tooMany', { most: mostRows })}</Note>
  if (faults.length === 0) return null
  return (
    <Note tone="warn">
      <ul>
        {faults.slice(0, mostFaults).map(({ line, column, kind, text }) => (
          <li key={`${line} ${column}`}>
            {t('predict.lineFault', { line, column })} {t(`cell.${kind}`)} {text !== '' && `(${text})`}
          </li>
        ))}
        {faults.length > mostFaults && (
          <li>{t('predict.moreFaults', { count: faults.length - mostFaults })}</li>
        )}
      </ul>
    </Note>
  )
}

interface AnswersProps {
  readonly answer: Answer
  readonly rows: Read['rows']
  readonly inputs: readonly Input[]
}

/** Result in front: of models with many inputs the rest is scrolled to. */
function Answers({ answer: { predictions }, rows, inputs }: AnswersProps) {
  const { t } = useTranslation('models')
  const { percent } = useFormats()
  const hasShares = predictions.some((each) => typeof each['predict_probability'] === 'number')
  return (
    <Table
      label={t('predict.answers')}
      rows={predictions.map((prediction, index) => ({ prediction, index, cells: rows[index] ?? [] }))}
      keyOf={({ index }) => String(index)}
      columns={[
        { title: '#', cell: ({ index }) => index + 1, align: 'end', width: '50px' },
        {
          title: t('predict.answer'),
          cell: ({ prediction }) => (
            <strong>{textOf(prediction['predict_result'] ?? prediction['cluster'])}</strong>
          ),
        },
        ...(hasShares
          ? [
              {
                title: t('predict.probability'),
                cell: ({ prediction }: { readonly prediction: Readonly<Record<string, unknown>> }) =>
                  percent(Number(prediction['predict_probability'])),
                align: 'end' as const,
              },
            ]
          : []),
        ...(explanationOf(predictions[0]) === undefined
          ? []
          : [
              {
                title: t('predict.reasons'),
                cell: ({ index }: { readonly index: number }) => (
                  <details className={styles['reasons']}>
                    <summary>
                      <MainReasons prediction={predictions[index]} />
                    </summary>
                    <ExplanationView prediction={predictions[index]} />
                  </details>
                ),
              },
            ]),
        ...inputs.map(({ name }, place) => ({
          title: name,
          cell: ({ cells }: { readonly cells: readonly unknown[] }) => textOf(cells[place]),
        })),
      ]}
    />
  )
}
