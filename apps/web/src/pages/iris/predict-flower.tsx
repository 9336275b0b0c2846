import { Sparkles } from 'lucide-react'
import { useState, type FormEvent } from 'react'
import { useTranslation } from 'react-i18next'
import { irisRequests } from './iris-requests.ts'
import { api } from '../../api/client.ts'
import { useChange } from '../../api/queries.ts'
import { irisFault, irisRest, measures, type Measure } from '../../models/iris.ts'
import { Button } from '../../ui/button.tsx'
import { Fault } from '../../ui/fault.tsx'
import { TextField } from '../../ui/fields.tsx'
import { Card, Grid, Stack } from '../../ui/page.tsx'
import styles from './iris.module.css'

/** A flower of the table, so that the first answer costs one click. */
const first: Readonly<Record<Measure, string>> = {
  sepal_len: '5.1',
  sepal_width: '3.2',
  petal_len: '1.2',
  petal_width: '0.3',
}

export function PredictFlower() {
  const { t } = useTranslation('iris')
  const [texts, setTexts] = useState(first)
  const ask = useChange((flower: typeof texts) => api.send(irisRequests.predict(flower)))
  const submit = (event: FormEvent): void => {
    event.preventDefault()
    ask.mutate(texts)
  }
  return (
    <Grid>
      <Card title={t('flower')}>
        <form onSubmit={submit}>
          <Stack>
            <div className={styles['fields']}>
              {measures.map((name) => (
                <TextField
                  key={name}
                  label={t(name)}
                  value={texts[name]}
                  fault={irisFault(ask.error, name)}
                  onChange={(text) => {
                    setTexts({ ...texts, [name]: text })
                    if (ask.isError) ask.reset()
                  }}
                />
              ))}
            </div>
            <div>
              <Button type="submit" look="main" icon={Sparkles} isDisabled={ask.isPending}>
                {t('ask')}
              </Button>
            </div>
            <Fault error={irisRest(ask.error)} />
          </Stack>
        </form>
      </Card>
      <Card title={t('predicted')}>
        {ask.data === undefined ? (
          <p>{t('notAsked')}</p>
        ) : (
          <div role="status" aria-label={t('predicted')}>
            {ask.data.predicted_cluster === null ? (
              t('notTrained')
            ) : (
              <span className={styles['cluster']}>{ask.data.predicted_cluster}</span>
            )}
          </div>
        )}
      </Card>
    </Grid>
  )
}
