import { useTranslation } from 'react-i18next'
import { CodeBox, type CodeBoxProps } from '../forms/code/code-box.tsx'
import { inlineName, type FailedLine } from './step-files.ts'
import styles from './steps.module.css'

export interface CodeEditorProps extends Pick<CodeBoxProps, 'text' | 'onChange' | 'undoable' | 'faults'> {
  readonly path: string
  readonly failed?: FailedLine | null | undefined
}

/** One file of a Python step. A line that failed is marked and scrolled to. */
export function CodeEditor({ path, failed, faults = [], ...rest }: CodeEditorProps) {
  const { t } = useTranslation('editor')
  const own = failed?.path === path ? failed : null
  return (
    <CodeBox
      {...rest}
      className={styles['code']}
      language={path === inlineName || path.endsWith('.py') ? 'python' : 'text'}
      label={path === inlineName ? t('step.code') : path}
      line={own?.line}
      faults={own === null ? faults : [...faults, { message: own.message, position: { line: own.line } }]}
    />
  )
}
