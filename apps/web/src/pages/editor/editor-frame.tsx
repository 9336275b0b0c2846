import { ChevronDown, PanelLeftClose, PanelLeftOpen } from 'lucide-react'
import { useEffect, useRef, useState } from 'react'
import { useTranslation } from 'react-i18next'
import { useWhyNot } from '../../api/session.ts'
import { useAlgorithms } from '../../api/algorithms.ts'
import { addEntry } from '../../canvas/add-entry.ts'
import { DocumentPanel } from '../../canvas/document-panel.tsx'
import { useEditor, useEditorState, type EditorHost, type Shown } from '../../canvas/editor-state.ts'
import { draftKey, type KeptDraft } from '../../canvas/drafts.ts'
import { EditorViews } from '../../canvas/editor-views.tsx'
import { useKeys } from '../../canvas/keys.ts'
import { OperatorPanel } from '../../canvas/operator-panel.tsx'
import { Palette } from '../../canvas/palette.tsx'
import { ProblemList } from '../../canvas/problem-list.tsx'
import { offsetOf } from '../../canvas/problem-places.ts'
import { SelectionPanel } from '../../canvas/selection-panel.tsx'
import type { GraphView } from '../../graph/graph-view.ts'
import { IconButton } from '../../ui/button.tsx'
import { Page } from '../../ui/page.tsx'
import { Notices } from './notices.tsx'
import styles from './editor.module.css'
import { HeaderActions } from './header-actions.tsx'
import { SaveDialogs } from './save-dialogs.tsx'
import type { Saved } from './saved.ts'
import { useDraft, type DraftState } from './use-draft.ts'
import { useFiles } from './use-files.ts'
import { useSaving } from './use-saving.ts'
import { useTabLock } from './use-tab-lock.ts'
import { useValidation } from './use-validation.ts'
import { VersionsDialog } from './versions-dialog.tsx'

export interface OpenEditorProps {
  /** Whose draft it is. */
  readonly user: string
  readonly opened: Saved
  readonly draft: KeptDraft | null
  /** Of the DAG by now. */
  readonly newest: number
  /** A new document got its first version, and with it an id. */
  readonly onFirstSave?: (id: string) => void
}

/** What the frame does when a command asks for it. */
export type FrameActions = Omit<EditorHost, 'algorithms' | 'nameOf' | 'view' | 'show'>

export interface EditorFrameProps extends OpenEditorProps {
  readonly shown: Shown
  /** Told what commands can ask of the page. */
  readonly onActions: (actions: FrameActions) => void
  readonly onReady: (view: GraphView) => void
}

/** Palette, canvas, form and problems around one open document. */
export function EditorFrame(props: EditorFrameProps) {
  const { user, opened, draft, newest, shown, onActions, onReady, onFirstSave } = props
  const { t } = useTranslation('editor')
  const editor = useEditor()
  const algorithms = useAlgorithms()
  const saving = useSaving({ editor, opened, draft, user, ...(onFirstSave && { onFirstSave }) })
  const { saved } = saving
  const key = draftKey(user, saved.id ?? 'new')
  const kept = useDraft(editor, key, saved)
  const lock = useTabLock(editor, key, kept.keep)
  const files = useFiles(editor, saved.name)
  /** Null: open where there is room. */
  const [paletteWish, setPaletteWish] = useState<boolean | null>(null)
  const isPaletteOpen = paletteWish ?? (shown !== 'split' || window.innerWidth >= 1_600)
  const [versionShown, setVersionShown] = useState<number | 'newest' | null>(null)
  const form = useRef<HTMLElement>(null)
  const readOnly = useWhyNot('editor') ?? (lock.isOurs ? null : t('tab.other'))
  useValidation(editor)
  useKeys(editor)
  useEffect(() => editor.set({ readOnly }), [editor, readOnly])
  useEffect(() => {
    onActions({
      save: () => void saving.save(),
      run: () => void saving.run(),
      openForm: () => focusForm(form.current),
      download: files.download,
      openFile: files.open,
      showVersions: () => setVersionShown('newest'),
    })
  })
  const name = useEditorState((state) => state.document.name) ?? saved.name
  const whyNoPalette = useEditorState((state) =>
    state.readOnly !== null ? state.readOnly : state.fault === null ? null : t('why.broken'),
  )
  return (
    <Page
      title={name ?? t('newDag')}
      isFull
      beside={<SavedAs state={kept.state} version={saved.version} />}
      actions={<HeaderActions shown={shown} isBusy={saving.isBusy} hasVersions={saved.id !== null} />}
    >
      <Notices
        draft={draft}
        newest={newest}
        saving={saving}
        isDraft={kept.state !== 'saved'}
        lock={lock}
        onCompare={(version) => setVersionShown(version)}
      />
      <div className={styles['frame']}>
        {shown !== 'text' && (
          <aside className={styles['side']} data-closed={!isPaletteOpen || undefined}>
            <IconButton
              icon={isPaletteOpen ? PanelLeftClose : PanelLeftOpen}
              label={t('palette.title')}
              isOn={isPaletteOpen}
              onPress={() => setPaletteWish(!isPaletteOpen)}
            />
            {isPaletteOpen && (
              <Palette
                algorithms={algorithms}
                whyNot={whyNoPalette}
                onAdd={(entry) => addEntry(editor, entry)}
              />
            )}
          </aside>
        )}
        <div className={styles['middle']}>
          <EditorViews shown={shown} onReady={onReady} />
          <Problems shown={shown} />
        </div>
        <aside ref={form} className={styles['form']} onKeyDown={(event) => leaveForm(event)}>
          <Form name={saved.name} />
        </aside>
      </div>
      <SaveDialogs saving={saving} onCompare={() => setVersionShown('newest')} />
      {versionShown !== null && saved.id !== null && (
        <VersionsDialog
          dag={saved.id}
          text={editor.store.getState().text ?? ''}
          {...(versionShown === 'newest' ? {} : { version: versionShown })}
          onOpen={editor.type}
          onClose={() => setVersionShown(null)}
        />
      )}
    </Page>
  )
}

const savedTones = { saved: 'idle', draft: 'warn', unkept: 'bad' } as const

function SavedAs({ state, version }: { readonly state: DraftState; readonly version: number }) {
  const { t } = useTranslation('editor')
  const text =
    state !== 'saved' ? t(`draft.${state}`) : version === 0 ? t('draft.none') : t('draft.saved', { version })
  return (
    <span role="status" className={styles['saved']} data-tone={savedTones[state]}>
      {text}
    </span>
  )
}

function Form({ name }: { readonly name: string | null }) {
  const selected = useEditorState((state) => state.selected)
  const operators = useEditorState((state) => state.document.operators)
  const [only] = selected
  const operator = selected.size === 1 ? operators.get(only ?? '') : undefined
  if (operator !== undefined) return <OperatorPanel key={operator.id} dag={name} operator={operator} />
  return selected.size > 1 ? <SelectionPanel count={selected.size} /> : <DocumentPanel name={name} />
}

function Problems({ shown }: { readonly shown: Shown }) {
  const { t } = useTranslation('editor')
  const editor = useEditor()
  const problems = useEditorState((state) => state.problems)
  const [isOpen, setOpen] = useState(false)
  const errors = problems.filter(({ severity }) => severity === 'error').length
  return (
    <section className={styles['problems']} aria-label={t('problems.title')}>
      <button
        type="button"
        className="bare-button"
        aria-expanded={isOpen}
        data-tone={errors > 0 ? 'bad' : problems.length > 0 ? 'warn' : 'idle'}
        onClick={() => setOpen(!isOpen)}
      >
        <ChevronDown size={15} aria-hidden data-closed={!isOpen || undefined} />
        <span aria-live="polite">
          {problems.length === 0
            ? t('problems.none')
            : t('problems.count', { errors, warnings: problems.length - errors })}
        </span>
      </button>
      {isOpen && problems.length > 0 && (
        <ProblemList
          onShowText={({ line, column }) => {
            const { typedText } = editor.store.getState()
            editor.set({ goTo: { offset: offsetOf(typedText, line ?? 1, column ?? 1) } })
            if (shown === 'canvas' || shown === 'list') editor.host.show('split')
          }}
        />
      )}
    </section>
  )
}

function focusForm(form: HTMLElement | null): void {
  // The form of what was just chosen is drawn first.
  requestAnimationFrame(() => {
    const find = (fields: string) => form?.querySelector<HTMLElement>(`${fields}:not(:disabled)`) ?? null
    const field =
      find('[aria-invalid=true]') ??
      find('[role=tabpanel] :is(input, select, textarea)') ??
      find(':is(input, select, textarea, button)')
    field?.focus()
  })
}

/** Escape leads back to the operator on the canvas. */
function leaveForm(event: React.KeyboardEvent): void {
  if (event.key !== 'Escape' || event.defaultPrevented) return
  const canvas =
    document.querySelector<HTMLElement>('.react-flow__node.selected') ??
    document.querySelector('[data-canvas]')
  if (canvas instanceof HTMLElement) canvas.focus()
}
