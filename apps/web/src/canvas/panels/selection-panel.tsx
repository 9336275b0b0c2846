import { useTranslation } from 'react-i18next'
import { Button } from '../../ui/button.tsx'
import { commandOf, isOffered, type CommandId } from '../commands/editor-commands.ts'
import { useEditor, useEditorState } from '../editor-state.ts'
import styles from './operator-panel.module.css'

const offered: readonly CommandId[] = [
  'place',
  'alignLeft',
  'alignTop',
  'layOut',
  'duplicate',
  'copy',
  'cut',
  'selectBefore',
  'selectAfter',
  'focus',
  'remove',
]

/** What can be done with several operators at a time. */
export function SelectionPanel({ count }: { readonly count: number }) {
  const { t } = useTranslation('editor')
  const editor = useEditor()
  const state = useEditorState((all) => all)
  return (
    <section className={styles['panel']} aria-label={t('panel.several', { count })}>
      <header>
        <h2>{t('panel.several', { count })}</h2>
      </header>
      <div className={styles['actions']}>
        {offered.map((id) => {
          const { icon, whyNot, run } = commandOf(id)
          if (!isOffered(commandOf(id), state)) return null
          const reason = whyNot?.(state) ?? null
          return (
            <Button
              key={id}
              {...(icon && { icon })}
              whyNot={reason === null ? null : t(`why.${reason}`)}
              onPress={() => run(editor)}
            >
              {t(`command.${id}`)}
            </Button>
          )
        })}
      </div>
    </section>
  )
}
