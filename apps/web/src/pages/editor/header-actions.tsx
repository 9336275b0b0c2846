import { Link } from '@tanstack/react-router'
import {
  Columns2,
  Ellipsis,
  FileCode2,
  LayoutList,
  Network,
  Play,
  Redo2,
  Search,
  Undo2,
  Upload,
} from 'lucide-react'
import { useTranslation } from 'react-i18next'
import { CommandButton } from '../../canvas/commands/command-button.tsx'
import { commandOf, isOffered, type CommandId } from '../../canvas/commands/editor-commands.ts'
import { useEditor, useEditorState, type Shown } from '../../canvas/editor-state.ts'
import { showKeys } from '../../canvas/commands/keys.ts'
import { IconButton } from '../../ui/button.tsx'
import { MenuButton, type MenuEntry } from '../../ui/menu.tsx'
import styles from './editor.module.css'
import type { Publishing } from './use-publishing.ts'

const views: readonly (readonly [Shown, typeof Network, CommandId])[] = [
  ['canvas', Network, 'showCanvas'],
  ['split', Columns2, 'showSplit'],
  ['text', FileCode2, 'showText'],
  ['list', LayoutList, 'showList'],
]
const inMenu: readonly CommandId[] = [
  'dagSettings',
  'layOut',
  'place',
  'fit',
  'focus',
  'versions',
  'openFile',
  'download',
  'keys',
]

export interface HeaderActionsProps {
  readonly shown: Shown
  readonly hasVersions: boolean
}

export function HeaderActions({ shown, hasVersions }: HeaderActionsProps) {
  const { t } = useTranslation('editor')
  const editor = useEditor()
  const state = useEditorState((all) => all)
  return (
    <>
      <div className={styles['group']} data-wide>
        <CommandButton id="undo" icon={Undo2} isShort />
        <CommandButton id="redo" icon={Redo2} isShort />
        <CommandButton id="find" icon={Search} isShort />
      </div>
      <div className={styles['group']} role="group" aria-label={t('views')}>
        {views.map(([view, look, id]) => (
          <span key={view} data-wide={view === 'split' || undefined}>
            <IconButton
              icon={look}
              label={t(`command.${id}`)}
              isOn={view === shown}
              onPress={() => editor.host.show(view)}
            />
          </span>
        ))}
      </div>
      <MenuButton
        icon={Ellipsis}
        label={t('menu')}
        items={inMenu
          .filter((id) => isOffered(commandOf(id), state))
          .map((id): MenuEntry => {
            const { keys: [keys] = [], whyNot, run } = commandOf(id)
            return {
              id,
              label: t(`command.${id}`),
              isDisabled: (whyNot?.(state) ?? null) !== null || (id === 'versions' && !hasVersions),
              act: () => run(editor),
              ...(keys === undefined ? {} : { keys: showKeys(keys).join(' ') }),
            }
          })}
      />
      <div className={styles['main']}>
        <CommandButton id="run" icon={Play} />
        <CommandButton id="publish" icon={Upload} look="main" />
      </div>
    </>
  )
}

export interface PublishStateProps {
  readonly publishing: Publishing
  /** The browser cannot store the draft. */
  readonly isUnkept: boolean
  /** Why this person cannot change the DAG. */
  readonly refusal: string | null
}

const tones = { published: 'good', none: 'idle', other: 'warn', draft: 'warn', unkept: 'bad' } as const

/** Says whether the open text is the published one, and links to the DAG's page. */
export function PublishState({ publishing: { saved, published }, isUnkept, refusal }: PublishStateProps) {
  const { t } = useTranslation('editor')
  const state = useEditorState(({ typedText: text }) => {
    if (text === published?.text) return 'published'
    if (text !== saved.text) return isUnkept ? 'unkept' : 'draft'
    if (saved.version < 0) return 'draft'
    return saved.id === null ? 'none' : 'other'
  })
  return (
    <>
      <span role="status" className={styles['saved']} data-tone={tones[state]}>
        {t(`draft.${state}`, { version: state === 'published' ? published?.version : saved.version })}
      </span>
      {published?.id != null && (
        <Link to="/dags/$dag/runs" params={{ dag: published.id }} className={styles['link'] ?? ''}>
          {t('draft.runs')}
        </Link>
      )}
      {refusal !== null && <span className="hint">{refusal}</span>}
    </>
  )
}
