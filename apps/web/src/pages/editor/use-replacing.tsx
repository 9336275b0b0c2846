import { useState, type ReactNode } from 'react'
import { useTranslation } from 'react-i18next'
import { useEditor } from '../../canvas/editor-state.ts'
import { Button } from '../../ui/button.tsx'
import { Dialog } from '../../ui/dialog.tsx'
import { Note } from '../../ui/fault.tsx'
import type { OpenDraft } from './use-draft.ts'

interface Replacing {
  readonly replace: (text: string) => void
  readonly dialog: ReactNode
}

/** Replaces the whole document with a file or a version, and asks first if it has unpublished changes. */
export function useReplacing({ state, keepCopy }: OpenDraft): Replacing {
  const { t } = useTranslation('editor')
  const editor = useEditor()
  const [asked, ask] = useState<string | null>(null)
  const [hasFailed, setFailed] = useState(false)
  const carryOut = (text: string): void => {
    editor.type(text)
    ask(null)
  }
  return {
    replace: state === 'saved' ? carryOut : ask,
    dialog: asked !== null && (
      <Dialog
        title={t('replace.title')}
        onClose={() => ask(null)}
        actions={
          <Button look="danger" onPress={() => carryOut(asked)}>
            {t('replace.action')}
          </Button>
        }
        confirm={{
          children: t('replace.keep'),
          onPress: () => void keepCopy().then((isKept) => (isKept ? carryOut(asked) : setFailed(true))),
        }}
      >
        <p>{t('replace.about')}</p>
        {hasFailed && <Note tone="warn">{t('draft.unkept')}</Note>}
      </Dialog>
    ),
  }
}
