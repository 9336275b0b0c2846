import { useTranslation } from 'react-i18next'
import { requests } from '../api/client.ts'
import { useRead } from '../api/queries.ts'
import { ChoiceSelect } from './choice-inputs.tsx'
import type { ValueInputProps } from './value-props.ts'

/** The registered models, with their aliases and versions unless `x-model` asks for a name alone. */
export function ModelSelect({ schema, names, value, onChange }: ValueInputProps) {
  const { t } = useTranslation(['forms', 'editor'])
  const { data } = useRead(requests.listModels({ limit: 200 }))
  const versions = data?.items.filter(({ archived_at: archived }) => archived === null) ?? []
  const choices = [...new Set(versions.map(({ name }) => name))].toSorted().flatMap((name) => {
    if (schema['x-model'] === 'name') return [{ value: name, label: name }]
    const own = versions.filter((each) => each.name === name)
    return [
      { value: name, label: t('servingVersion', { name }) },
      ...own
        .flatMap(({ aliases }) => aliases)
        .map((alias) => ({ value: `${name}@${alias}`, label: `${name} · ${alias}` })),
      ...own.map(({ version }) => ({ value: `${name}/${version}`, label: `${name} · v${version}` })),
    ]
  })
  return (
    <>
      <ChoiceSelect {...{ names, value, choices, onChange }} />
      {data !== undefined && choices.length === 0 && <p className="hint">{t('editor:template.noModel')}</p>}
    </>
  )
}
