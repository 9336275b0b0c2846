import { ListFilter, X } from 'lucide-react'
import { useState, type SyntheticEvent } from 'react'
import { Dialog, DialogTrigger, Popover } from 'react-aria-components'
import { useTranslation } from 'react-i18next'
import { Button } from '../ui/button.tsx'
import { Select, TextField } from '../ui/fields.tsx'
import { cellKindOf, testsByKind, type Condition } from './cells.ts'
import type { TableColumn } from './table-source.ts'
import type { TableRows } from './use-table-rows.ts'
import { useTypeName } from './type-names.ts'
import styles from './viewer.module.css'

interface FilterProps {
  readonly columns: readonly TableColumn[]
  readonly onAdd: (filter: Condition) => void
}

export function FilterButton({ columns, onAdd }: FilterProps) {
  const { t } = useTranslation('table')
  const [isOpen, setOpen] = useState(false)
  const add = (filter: Condition): void => {
    setOpen(false)
    onAdd(filter)
  }
  return (
    <DialogTrigger isOpen={isOpen} onOpenChange={setOpen}>
      <Button look="quiet" icon={ListFilter}>
        {t('filter.button')}
      </Button>
      <Popover className={styles['popover'] ?? ''} placement="bottom end">
        <Dialog aria-label={t('filter.button')}>
          <FilterForm columns={columns} onAdd={add} />
        </Dialog>
      </Popover>
    </DialogTrigger>
  )
}

const booleans = ['true', 'false'].map((value) => ({ value, label: value }))
const inputTypes = { number: 'number', time: 'date', text: 'text' } as const

function FilterForm({ columns, onAdd }: FilterProps) {
  const { t } = useTranslation('table')
  const typeName = useTypeName()
  const [draft, setDraft] = useState<{ column: string; op?: Condition['op']; value?: string }>({
    column: columns[0]?.name ?? '',
  })
  const kind = cellKindOf(columns.find(({ name }) => name === draft.column)?.type)
  const { column, op = testsByKind[kind][0], value = kind === 'boolean' ? 'true' : '' } = draft
  const filter: Condition = op === 'is_null' || op === 'not_null' ? { column, op } : { column, op, value }
  const field = {
    label: t('filter.value'),
    value,
    onChange: (next: string) => setDraft({ ...draft, value: next }),
  }
  const submit = (event: SyntheticEvent): void => {
    event.preventDefault()
    event.stopPropagation()
    onAdd(filter)
  }
  return (
    // The browser's validation would refuse a fraction in a number field.
    <form className={styles['form']} onSubmit={submit} noValidate>
      <Select
        label={t('filter.column')}
        value={column}
        choices={columns.map(({ name, type }) => ({ value: name, label: name, detail: typeName(type) }))}
        onChange={(next) => setDraft({ column: next })}
      />
      <Select<Condition['op']>
        label={t('filter.condition')}
        value={op}
        choices={testsByKind[kind].map((each) => ({ value: each, label: t(`op.${each}`) }))}
        onChange={(next) => setDraft({ ...draft, op: next })}
      />
      {'value' in filter &&
        (kind === 'boolean' ? (
          <Select {...field} choices={booleans} />
        ) : (
          <TextField
            {...field}
            type={inputTypes[kind]}
            hint={kind === 'time' ? t('filter.day') : undefined}
          />
        ))}
      <Button type="submit" look="main" isDisabled={'value' in filter && value === '' && kind !== 'text'}>
        {t('filter.add')}
      </Button>
    </form>
  )
}

/** The order has a chip too, because its column may be scrolled out of view. */
export function Chips({ rows: { filters, sort, change } }: { readonly rows: TableRows }) {
  const { t } = useTranslation('table')
  const chip = (text: string, key: number, remove: () => void) => (
    <button
      key={key}
      type="button"
      title={text}
      aria-label={t('filter.remove', { text })}
      onClick={({ currentTarget }) => {
        currentTarget.closest('section')?.focus()
        remove()
      }}
    >
      <span className="ellipsis">{text}</span>
      <X size={13} aria-hidden />
    </button>
  )
  if (filters.length === 0 && sort === null) return null
  return (
    <div className={styles['chips']}>
      {filters.map((filter, index) =>
        chip(
          `${filter.column} ${t(`op.${filter.op}`)}${'value' in filter ? ` ${filter.value || '""'}` : ''}`,
          index,
          () => change({ filters: filters.filter((each) => each !== filter) }),
        ),
      )}
      {sort !== null &&
        chip(t(sort.descending ? 'descending' : 'ascending', { column: sort.column }), -1, () =>
          change({ sort: null }),
        )}
    </div>
  )
}
