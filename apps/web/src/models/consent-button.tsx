import { askFirstHeader } from '@celeriac/contracts/http'
import { candidateAlias } from '@celeriac/core'
import { TriangleAlert } from 'lucide-react'
import { useTranslation } from 'react-i18next'
import { api, requests } from '../api/client.ts'
import { useRead } from '../api/queries.ts'
import { Warnings } from '../run/warnings.tsx'
import { ActButton } from '../ui/act-button.tsx'
import { holdOf } from './model-lines.ts'

/** For the requests that start a run, if their result is shown with a `ConsentButton`. */
export const askFirstHeaders = { [askFirstHeader]: '1' }

/** Asks whether a version may serve although it predicts something else, or is clearly worse. Empty for other versions. */
export function ConsentButton({ name, version }: { readonly name: string; readonly version: number }) {
  const { t } = useTranslation('models')
  const { data: model } = useRead(requests.getModelVersion(name, version))
  const held = model && holdOf(model)
  if (held?.needs_consent !== true || model?.aliases.length !== 0) return null
  return (
    <ActButton
      label={t('consent.button', { version })}
      icon={TriangleAlert}
      title={t('consent.title', { name, version })}
      meaning={t('consent.meaning')}
      changes="models"
      act={() => api.setModelAlias(name, held.alias ?? candidateAlias, { version }, {})}
    >
      <Warnings warnings={model.against_serving && [model.against_serving]} />
    </ActButton>
  )
}
