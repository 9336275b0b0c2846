import { useTranslation } from 'react-i18next'
import { useEditor, useEditorState } from '../canvas/editor-state.ts'
import { show } from '../canvas/commands/navigate.ts'
import { useTitles } from '../canvas/titles.ts'
import { setParam } from '../document/commands/index.ts'
import { readRowWiseAdvice } from '../text/server-text.ts'
import { Button } from '../ui/button.tsx'

/** A button that follows the advice of a warning, if that is to tick Row-wise. */
export function RowWiseFix({ message }: { readonly message: string }) {
  const { t } = useTranslation('canvas')
  const editor = useEditor()
  const titles = useTitles()
  const id = readRowWiseAdvice(message)?.operator ?? ''
  const operator = useEditorState(({ document }) => document.operators.get(id))
  const readOnly = useEditorState((state) => state.readOnly)
  if (operator === undefined || operator.params['row_wise'] === true) return null
  const tick = (): void => {
    editor.change((document) => setParam(document, { id, name: 'row_wise', value: true }))
    show(editor, id)
  }
  return (
    <div>
      <Button whyNot={readOnly} onPress={tick}>
        {t('rowWise.fix', { name: titles.operator(id) })}
      </Button>
    </div>
  )
}
