import { isRunTag, maxRunTags } from '@celeriac/core'
import { useTranslation } from 'react-i18next'
import { TextField } from '../../ui/fields.tsx'

export const splitTags = (text: string): string[] => [
  ...new Set(text.split(/[\s,，]+/).filter((tag) => tag !== '')),
]

export function areValidTags(text: string): boolean {
  const tags = splitTags(text)
  return tags.length <= maxRunTags && tags.every(isRunTag)
}

export interface TagsFieldProps {
  readonly value: string
  readonly onChange: (value: string) => void
  readonly autoFocus?: boolean
}

export function TagsField(props: TagsFieldProps) {
  const { t } = useTranslation('runs')
  return (
    <TextField
      {...props}
      label={t('annotate.tags')}
      hint={t('annotate.tagsHint')}
      fault={areValidTags(props.value) ? null : t('annotate.tagsFault', { most: maxRunTags })}
    />
  )
}
