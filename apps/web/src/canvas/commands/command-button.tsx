import type { LucideIcon } from 'lucide-react'
import { useTranslation } from 'react-i18next'
import { Button, IconButton, type ButtonProps } from '../../ui/button.tsx'
import { commandOf, isOffered, type CommandId } from './editor-commands.ts'
import { useEditor, useEditorState } from '../editor-state.ts'
import { showKeys } from './keys.ts'

export interface CommandButtonProps extends Pick<ButtonProps, 'look'> {
  readonly id: CommandId
  readonly icon: LucideIcon
  /** Shows only the icon. The tooltip names the command and its keys. */
  readonly isShort?: boolean
}

/** A button for an entry of the command table. It says why when the command cannot be used. */
export function CommandButton({ id, icon, look = 'plain', isShort = false }: CommandButtonProps) {
  const { t } = useTranslation('editor')
  const editor = useEditor()
  const { keys: [keys] = [], whyNot, run } = commandOf(id)
  const reason = useEditorState((state) => {
    const why = whyNot?.(state) ?? null
    return why === null ? null : why === 'readOnly' ? state.readOnly : t(`why.${why}`)
  })
  if (!useEditorState((state) => isOffered(commandOf(id), state))) return null
  const name = t(`command.${id}`)
  const props = { icon, whyNot: reason, onPress: () => run(editor) }
  return isShort ? (
    <IconButton {...props} label={keys === undefined ? name : `${name} (${showKeys(keys).join(' ')})`} />
  ) : (
    <Button {...props} look={look}>
      {name}
    </Button>
  )
}
