import type { ColumnChangesView } from '@celeriac/contracts/http'
import { useTranslation } from 'react-i18next'
import { Select } from '../ui/fields.tsx'
import { DatasetReaders } from './dataset-readers.tsx'
import styles from './upload.module.css'

interface ColumnChangesProps {
  readonly changes: ColumnChangesView
  readonly added: readonly string[]
  /** Old name → the new column that is taken for it. */
  readonly renames: ReadonlyMap<string, string>
  readonly onChange: (renames: ReadonlyMap<string, string>) => void
}

/** The dialog may be scrolled, and its button must not be pressed before this was seen. */
function reveal(element: HTMLElement | null): void {
  element?.scrollIntoView({ block: 'nearest' })
}

export function ColumnChanges({ changes, added, renames, onChange }: ColumnChangesProps) {
  const { t } = useTranslation('data')
  const { removed, retyped, readers } = changes
  const choices = [
    { value: '', label: t('readers.none') },
    ...added.map((value) => ({ value, label: value })),
  ]
  const choose = (old: string, now: string): void => {
    const others = new Map([...renames].filter(([name, each]) => name !== old && each !== now))
    onChange(now === '' ? others : others.set(old, now))
  }
  return (
    <div ref={reveal} className={styles['changes']} role="alert" data-tone="warn">
      <p>{t('upload.changes')}</p>
      <ul>
        {removed.map((name) => (
          <li key={name}>
            {renames.has(name) ? (
              <strong>{t('upload.renamed', { name, now: renames.get(name) })}</strong>
            ) : (
              t('upload.removed', { name })
            )}
            {added.length > 0 && (added.length > 1 || removed.length > 1 || renames.size === 0) && (
              <Select
                isLabelHidden
                label={t('upload.newName', { name })}
                value={renames.get(name) ?? ''}
                choices={choices}
                onChange={(now) => choose(name, now)}
              />
            )}
          </li>
        ))}
        {retyped.map(({ name, from, to }) => (
          <li key={name}>{t('upload.retyped', { name, from: t(`type.${from}`), to: t(`type.${to}`) })}</li>
        ))}
      </ul>
      {readers.dags.length + readers.schedules.length > 0 && <DatasetReaders readers={readers} />}
    </div>
  )
}
