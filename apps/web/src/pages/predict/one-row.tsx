import type { ModelView } from '@celeriac/contracts/http'
import { Dices, Lightbulb, Sparkles } from 'lucide-react'
import { useState, type FormEvent } from 'react'
import { useTranslation } from 'react-i18next'
import { requests } from '../../api/client.ts'
import { useChange, useRead } from '../../api/queries.ts'
import { askModel } from '../../models/ask-model.ts'
import { rowFaults } from '../../models/row-faults.ts'
import { inputsOf, readCell, textOf, type Cell } from '../../models/signature.ts'
import { useSampleRows } from '../../models/use-sample-rows.ts'
import { Button } from '../../ui/button.tsx'
import { Fault } from '../../ui/fault.tsx'
import { Checkbox, TextField } from '../../ui/fields.tsx'
import { Card, Row, Stack } from '../../ui/page.tsx'
import { AnswerView } from './answer-view.tsx'
import { AnswerWarnings } from './answer-warnings.tsx'
import { CodeCard } from './code-card.tsx'
import styles from './predict.module.css'

export interface WayProps {
  readonly model: ModelView
  /** Null: whoever serves. */
  readonly version: number | null
}

interface OneRowProps extends WayProps {
  readonly texts: Readonly<Record<string, string>>
  readonly setTexts: (texts: OneRowProps['texts']) => void
}

export function OneRow({ model, version, texts, setTexts }: OneRowProps) {
  const { t } = useTranslation('models')
  const inputs = inputsOf(model)
  const { data: samples = [] } = useSampleRows(model)
  const { data: drift } = useRead(requests.getModelDrift(model.name, model.version))
  const trained = new Map(drift?.inputs?.map(({ name, categories }) => [name, categories]))
  const [place, setPlace] = useState(0)
  const [isTried, setTried] = useState(false)
  const [explain, setExplain] = useState(false)
  const ask = useChange(askModel)
  const sample = samples[place % Math.max(1, samples.length)]
  const textAt = (name: string): string => texts[name] ?? textOf(sample?.[name])
  const read = inputs.map((input) => ({ name: input.name, ...readCell(textAt(input.name), input) }))
  const row: Record<string, Cell> = Object.fromEntries(
    read.map((each) => [each.name, 'cell' in each ? each.cell : null]),
  )
  const refused = new Map(rowFaults(ask.error).map((fault) => [fault.column, fault]))
  const faultAt = (name: string): string | null => {
    const found = read.find((each) => each.name === name)
    if (isTried && found !== undefined && 'fault' in found) return t(`cell.${found.fault}`)
    const fault = refused.get(name)
    return fault === undefined ? null : t('cell.refused', { ...fault })
  }
  const submit = (event: FormEvent): void => {
    event.preventDefault()
    setTried(true)
    if (read.every((each) => 'cell' in each)) ask.mutate({ model: model.name, version, rows: [row], explain })
  }
  return (
    <div className={styles['sides']}>
      <form onSubmit={submit} aria-label={t('predict.oneRow')}>
        <Card
          title={t('predict.row')}
          actions={
            samples.length > 1 && (
              <Button
                icon={Dices}
                onPress={() => {
                  setPlace(place + 1)
                  setTexts({})
                }}
              >
                {t('predict.another')}
              </Button>
            )
          }
        >
          {inputs.length === 0 && <p className={styles['hint']}>{t('origin.tooLong')}</p>}
          <div className={styles['fields']}>
            {inputs.map(({ name, nullable, list, categories, observed }) => (
              <TextField
                key={name}
                label={name}
                value={textAt(name)}
                fault={faultAt(name)}
                suggestions={
                  list ? undefined : (categories ?? observed?.categories ?? trained.get(name))?.map(textOf)
                }
                {...(nullable && { placeholder: t('predict.missing') })}
                onChange={(text) => {
                  setTexts({ ...texts, [name]: text })
                  if (ask.isError) ask.reset()
                }}
              />
            ))}
          </div>
          <Row>
            <Button
              type="submit"
              look="main"
              icon={Sparkles}
              isDisabled={ask.isPending || inputs.length === 0}
            >
              {t('predict.submit')}
            </Button>
            <Checkbox label={t('predict.explain')} isSelected={explain} onChange={setExplain} />
          </Row>
          {refused.size === 0 && <Fault error={ask.error} />}
        </Card>
      </form>
      <Stack>
        <Card title={t('predict.answer')}>
          {ask.data === undefined ? (
            <p className={styles['hint']}>{t(ask.isPending ? 'predict.asking' : 'predict.nothing')}</p>
          ) : (
            <Stack>
              <AnswerWarnings answer={ask.data} />
              <AnswerView answer={ask.data} />
            </Stack>
          )}
          {ask.data !== undefined && ask.variables.explain !== true && (
            <Row>
              <Button
                icon={Lightbulb}
                // The version that answered, because a canary might take the next request.
                onPress={() =>
                  ask.mutate({ ...ask.variables, version: ask.data.model.version, explain: true })
                }
              >
                {t('predict.why')}
              </Button>
            </Row>
          )}
        </Card>
        <CodeCard model={model.name} version={version} rows={[row]} explain={explain} />
      </Stack>
    </div>
  )
}
