import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { useTranslation } from 'react-i18next'
import { Tag } from '../ui/tag.tsx'
import { Loaded } from '../ui/loaded.tsx'
import { listChangedFiles, type ChangedFile } from './code-files.ts'
import styles from './comparison.module.css'
import { Comparison, type ComparisonProps } from './comparison.tsx'

/** A bundle can have thousands of files. */
const mostOpenFiles = 10

/** The changed lines of each file of code, and then those of the document. */
export function DocumentComparison(props: ComparisonProps) {
  const { before, after, label } = props
  const files = useQuery({
    queryKey: ['changed files', before, after],
    queryFn: () => listChangedFiles(before, after),
    staleTime: Infinity,
    gcTime: 0,
  })
  return (
    <>
      <Loaded from={files}>
        {(changed) =>
          changed.map((file, at) => (
            <File
              key={`${file.operators[0]} ${file.path}`}
              file={file}
              context={label}
              startsOpen={at < mostOpenFiles}
            />
          ))
        }
      </Loaded>
      <Comparison {...props} />
    </>
  )
}

interface FileProps {
  readonly file: ChangedFile
  readonly context: string | undefined
  readonly startsOpen: boolean
}

function File({ file: { operators, path, before, after }, context, startsOpen }: FileProps) {
  const { t } = useTranslation('editor')
  const [isOpen, setOpen] = useState(startsOpen)
  const title = `${operators.join(', ')} › ${path}`
  return (
    <details className={styles['file']} open={isOpen} onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary>
        <code>{title}</code> {before === undefined && <Tag tone="good">{t('compare.added')}</Tag>}
        {after === undefined && <Tag tone="bad">{t('compare.removed')}</Tag>}
      </summary>
      {typeof before === 'object' || typeof after === 'object' ? (
        <p className="muted">{t('compare.binary')}</p>
      ) : (
        isOpen && (
          <Comparison
            before={before ?? ''}
            after={after ?? ''}
            label={context === undefined ? title : `${context}: ${title}`}
          />
        )
      )}
    </details>
  )
}
