import { useTranslation } from 'react-i18next'
import { Select } from '../ui/fields.tsx'

/** The part of a DAG that many runs execute, in the words of the dialog for one run. */
export interface Scope {
  readonly kind: 'all' | 'failed' | 'from' | 'to' | 'only'
  readonly operator: string
}

export const namesOperator = ({ kind }: Pick<Scope, 'kind'>): boolean => kind !== 'all' && kind !== 'failed'

interface ScopeFieldsProps {
  readonly scope: Scope
  readonly kinds: readonly Scope['kind'][]
  readonly operators: readonly { readonly id: string }[]
  readonly onChange: (scope: Scope) => void
}

export function ScopeFields({ scope, kinds, operators, onChange }: ScopeFieldsProps) {
  const { t } = useTranslation(['runs', 'dags'])
  const operator = scope.operator || (operators.at(-1)?.id ?? '')
  return (
    <>
      <Select
        label={t('again.what')}
        value={scope.kind}
        choices={kinds
          .filter((kind) => operator !== '' || !namesOperator({ kind }))
          .map((value) => ({ value, label: t(`again.scope.${value}`, { operator }) }))}
        onChange={(kind) => onChange({ kind, operator })}
      />
      {namesOperator(scope) && (
        <Select
          label={t('dags:bulk.operator')}
          value={operator}
          choices={operators.map(({ id }) => ({ value: id, label: id }))}
          onChange={(id) => onChange({ ...scope, operator: id })}
        />
      )}
    </>
  )
}
