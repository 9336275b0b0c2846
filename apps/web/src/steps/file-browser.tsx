import type { BundleFiles } from '@celeriac/contracts/http'
import { useTranslation } from 'react-i18next'
import { Note } from '../ui/fault.tsx'
import { Select } from '../ui/fields.tsx'
import { CodeEditor } from './code-editor.tsx'
import { inlineName, type FailedLine } from './step-files.ts'

export interface FileBrowserProps {
  readonly files: BundleFiles
  readonly path: string
  readonly onChoose: (path: string) => void
  /** Without it the files are read-only. */
  readonly onChange?: ((text: string) => void) | undefined
  readonly failed: FailedLine | null
}

/** The files of a step, one at a time. */
export function FileBrowser({ files, path, onChoose, onChange, failed }: FileBrowserProps) {
  const { t } = useTranslation('editor')
  const content = Object.hasOwn(files, path) ? files[path] : undefined
  const paths = Object.keys(files).toSorted()
  return (
    <>
      {paths.some((each) => each !== inlineName) && (
        <Select
          label={t('step.file')}
          isLabelHidden
          value={path}
          choices={paths.map((value) => ({ value, label: value === inlineName ? t('step.code') : value }))}
          onChange={onChoose}
        />
      )}
      {typeof content === 'string' ? (
        <CodeEditor key={path} path={path} text={content} onChange={onChange} failed={failed} />
      ) : (
        <Note>{t(content === undefined ? 'step.noFile' : 'step.binary', { path })}</Note>
      )}
    </>
  )
}
