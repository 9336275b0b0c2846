import type { BundleFiles } from '@celeriac/contracts/http'
import type { JsonObject } from '@celeriac/core'
import { findBundlePathFaults } from '@celeriac/dag/names'
import { Plus, Trash2 } from 'lucide-react'
import { useState } from 'react'
import { useTranslation } from 'react-i18next'
import { api } from '../api/client.ts'
import { useChange } from '../api/queries.ts'
import { isEqual } from '../document/json.ts'
import { Button } from '../ui/button.tsx'
import { Dialog } from '../ui/dialog.tsx'
import { Fault, Note } from '../ui/fault.tsx'
import { TextField } from '../ui/fields.tsx'
import { Loaded } from '../ui/loaded.tsx'
import { FileBrowser } from './file-browser.tsx'
import { entryOf, inlineName, useStepFiles, type FailedLine } from './step-files.ts'
import styles from './steps.module.css'

export interface FilesDialogProps {
  readonly title: string
  readonly params: JsonObject
  /** Why the code cannot be changed, or null. */
  readonly whyNot: string | null
  readonly failed: FailedLine | null
  /** Gets the step's `code` and `bundle`. Undefined means that it has none. */
  readonly onApply: (code: string | undefined, bundle: string | undefined) => void
  readonly onClose: () => void
}

/** Edits all files of a step. Applying uploads them as a new bundle, so saved versions keep theirs. */
export function FilesDialog({ title, params, whyNot, failed, onApply, onClose }: FilesDialogProps) {
  const { t } = useTranslation(['editor', 'common'])
  const stored = useStepFiles(params)
  const entry = entryOf(params)
  const [edited, setEdited] = useState<BundleFiles | null>(null)
  const [path, setPath] = useState(failed?.path ?? entry)
  const [isLeaving, setLeaving] = useState(false)
  const isChanged = edited !== null && !isEqual(edited, stored.data)
  const apply = useChange(async ({ [inlineName]: code, ...files }: BundleFiles) => {
    const bundle = Object.keys(files).length === 0 ? undefined : (await api.uploadBundle({ files })).id
    onApply(typeof code === 'string' ? code : undefined, bundle)
    onClose()
  })
  const edit = (files: BundleFiles, shown: string): void => {
    setEdited(files)
    setPath(shown)
    setLeaving(false)
  }
  return (
    <Dialog
      title={t('step.filesOf', { name: title })}
      size="large"
      // Escape or a click beside the dialog must not lose code.
      onClose={() => (isChanged ? setLeaving(true) : onClose())}
      actions={
        <>
          {isLeaving && <strong role="alert">{t('step.unapplied')}</strong>}
          {isChanged && <Button onPress={onClose}>{t('common:action.discard')}</Button>}
          <Button
            look="main"
            whyNot={whyNot}
            isDisabled={apply.isPending}
            onPress={() => (isChanged ? apply.mutate(edited) : onClose())}
          >
            {t('common:action.apply')}
          </Button>
        </>
      }
    >
      <div className={styles['files']}>
        {whyNot !== null && <Note>{whyNot}</Note>}
        <Fault error={apply.error} />
        <Loaded from={{ ...stored, data: edited ?? stored.data }}>
          {(files) => (
            <>
              <FileBrowser
                files={files}
                path={path}
                onChoose={setPath}
                onChange={whyNot === null ? (text) => edit({ ...files, [path]: text }, path) : undefined}
                failed={isChanged ? null : failed}
              />
              {whyNot === null && <FileActions files={files} path={path} entry={entry} onEdit={edit} />}
            </>
          )}
        </Loaded>
      </div>
    </Dialog>
  )
}

interface FileActionsProps {
  readonly files: BundleFiles
  readonly path: string
  readonly entry: string
  readonly onEdit: (files: BundleFiles, shown: string) => void
}

function FileActions({ files, path, entry, onEdit }: FileActionsProps) {
  const { t } = useTranslation('editor')
  const [typed, setTyped] = useState('')
  const name = typed.trim()
  const isUsable = name !== inlineName && findBundlePathFaults([...Object.keys(files), name]).length === 0
  const others = Object.fromEntries(Object.entries(files).filter(([each]) => each !== path))
  return (
    <form
      className={styles['actions']}
      onSubmit={(event) => {
        event.preventDefault()
        if (!isUsable) return
        onEdit({ ...files, [name]: '' }, name)
        setTyped('')
      }}
    >
      <TextField
        label={t('step.newFile')}
        placeholder="helpers.py"
        isMono
        value={typed}
        onChange={setTyped}
      />
      <Button type="submit" icon={Plus} whyNot={isUsable ? null : t('step.badPath')}>
        {t('step.addFile')}
      </Button>
      <Button
        icon={Trash2}
        whyNot={path === entry ? t('step.isEntry') : null}
        onPress={() => onEdit(others, entry)}
      >
        {t('step.removeFile')}
      </Button>
    </form>
  )
}
