import { TriangleAlert } from 'lucide-react'
import { useTranslation } from 'react-i18next'
import { api, requests } from '../api/client.ts'
import { useRead } from '../api/queries.ts'
import { Warnings } from '../run/warnings.tsx'
import { ActButton } from '../ui/act-button.tsx'
import { holdOf } from './model-lines.ts'

/** Promotes a version that is held because something speaks against it. Empty for other versions. */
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
      act={() => api.promoteModel(name, { version }, {})}
    >
      <Warnings warnings={model.against_serving && [model.against_serving]} />
    </ActButton>
  )
}
