import { useEffect, useRef, useState, type CSSProperties } from 'react'
import { useTranslation } from 'react-i18next'
import { useWhyNotInTeam } from '../../api/session.ts'
import { useSearchChange, useSearchState } from '../../app/search.ts'
import {
  useEditor,
  useEditorState,
  useSelectedOperator,
  type EditorHost,
  type Shown,
} from '../../canvas/editor-state.ts'
import { EditorViews } from '../../canvas/editor-views.tsx'
import { useKeys } from '../../canvas/commands/keys.ts'
import type { GraphView } from '../../graph/graph-view.ts'
import { useCancelRun } from '../../run/run-commands.ts'
import { loadTrials, noTrials, type KeptTrials } from '../../trial/kept-trials.ts'
import { TrialDialogs } from '../../trial/trial-dialogs.tsx'
import { TrialStatus } from '../../trial/trial-status.tsx'
import { useStartTrial } from '../../trial/use-start-trial.ts'
import { TrialResultsContext, useTrials } from '../../trial/use-trials.ts'
import { Fault } from '../../ui/fault.tsx'
import { Page } from '../../ui/page.tsx'
import { Drawer } from './drawer.tsx'
import styles from './editor.module.css'
import { HeaderActions, PublishState } from './header-actions.tsx'
import { LeaveDialog } from './leave-dialog.tsx'
import { Notices } from './notices.tsx'
import { PanelGrip, useChosenSize } from './panel-grip.tsx'
import { PublishDialog } from './publish-dialog.tsx'
import { targetNameOf } from './saved.ts'
import { focusForm, FormSide, PaletteSide } from './side-panels.tsx'
import { useDraft } from './use-draft.ts'
import { useFiles } from './use-files.ts'
import { usePublishing, type Opening } from './use-publishing.ts'
import { useReplacing } from './use-replacing.tsx'
import { useTabLock } from './use-tab-lock.ts'
import { useValidation } from './use-validation.ts'
import { VersionsDialog } from './versions-dialog.tsx'

/** What the frame does when a command asks for it. */
export type FrameActions = Omit<EditorHost, 'algorithms' | 'nameOf' | 'view' | 'show'>

export interface EditorFrameProps extends Opening {
  readonly shown: Shown
  /** Told what commands can ask of the page. */
  readonly onActions: (actions: FrameActions) => void
  readonly onReady: (view: GraphView) => void
}

/** Palette, canvas, form and results around one open document. */
export function EditorFrame(props: EditorFrameProps) {
  const { shown, onActions, onReady } = props
  const { t } = useTranslation('editor')
  const editor = useEditor()
  const publishing = usePublishing(props)
  const { saved, published, candidate, trialsKey } = publishing
  const kept = useDraft(editor, publishing, props.draft)
  const lock = useTabLock(publishing.draftKey, kept)
  const replacing = useReplacing(kept)
  const files = useFiles(editor, saved.name, replacing.replace)
  const name = useEditorState((state) => targetNameOf(state.document.name, saved))

  const [linkedRun] = useSearchState<string>('run', '')
  const [panel, setPanel] = useSearchState<string>('panel', '')
  const trials = useTrials(trialsKey, () => openTrials(trialsKey, props, linkedRun))
  const [lastRun] = trials.kept.runs
  const starter = useStartTrial(
    name ?? trials.kept.scratchName,
    trials,
    () => panel === 'log' || setPanel('output'),
  )
  const cancel = useCancelRun()

  const [isComparing, setComparing] = useState(false)
  const [isFormAsked, setFormAsked] = useState(false)
  const share = useChosenSize('form')
  const form = useRef<HTMLElement>(null)
  const selected = useSelectedOperator()?.id
  useEffect(() => {
    if (selected !== undefined) form.current?.scrollTo({ top: 0 })
  }, [selected])
  const refusal = useWhyNotInTeam('editor', (published ?? saved).team)
  const readOnly = refusal ?? (lock.isOurs ? null : t('tab.other'))
  const fallbackName = saved.name ?? trials.kept.scratchName
  useEffect(() => editor.set({ fallbackName }), [editor, fallbackName])
  useValidation(editor)
  useKeys(editor)
  useSelectionInAddress(linkedRun)
  useEffect(() => editor.set({ readOnly, mayEdit: refusal === null }), [editor, readOnly, refusal])
  useEffect(() => {
    onActions({
      publish: publishing.open,
      startTrial: starter.start,
      cancelTrial: () => lastRun !== undefined && cancel.mutate(lastRun),
      openForm() {
        setFormAsked(editor.store.getState().selected.size === 0)
        focusForm(form.current)
      },
      download: files.download,
      openFile: files.open,
      showVersions: () => setComparing(true),
    })
  })
  return (
    <Page
      title={name ?? t('newDag')}
      isFull
      beside={<PublishState publishing={publishing} isUnkept={kept.state === 'unkept'} refusal={refusal} />}
      actions={<HeaderActions shown={shown} hasVersions={published !== null} />}
    >
      <Notices
        {...props}
        {...{ publishing, starter, lock }}
        isDraft={kept.state !== 'saved'}
        onCompare={() => setComparing(true)}
      />
      <LeaveDialog />
      <Fault error={cancel.variables === lastRun ? cancel.error : null} />
      <TrialResultsContext value={trials.results}>
        <div className={styles['frame']} style={{ '--inspector': share && `${share}%` } as CSSProperties}>
          <div className={styles['work']}>
            {shown !== 'text' && refusal === null && (
              <PaletteSide shown={shown} hasResults={panel === 'output' || panel === 'log'} />
            )}
            <EditorViews shown={shown} onReady={onReady} />
          </div>
          <PanelGrip panel="form" />
          <FormSide
            ref={form}
            name={saved.name}
            runName={trials.runs[0]?.dag_id ?? published?.id ?? null}
            isAsked={isFormAsked}
            onClose={() => {
              setFormAsked(false)
              editor.select([])
            }}
          />
          <Drawer
            shown={shown}
            dag={published?.name ?? null}
            status={lastRun !== undefined && <TrialStatus id={lastRun} onClear={trials.clear} />}
          />
        </div>
      </TrialResultsContext>
      <TrialDialogs starter={starter} />
      {candidate !== null && (
        <PublishDialog publishing={publishing} candidate={candidate} onNamed={trials.adopt} />
      )}
      {replacing.dialog}
      {isComparing && published?.id != null && (
        <VersionsDialog
          dag={published.id}
          published={published.version}
          text={editor.store.getState().text ?? ''}
          onOpen={replacing.replace}
          onClose={() => setComparing(false)}
        />
      )}
    </Page>
  )
}

/** A link can name a run, whose results then take the place of the remembered trials. */
function openTrials(key: string, { opened, draft }: Opening, linkedRun: string): KeptTrials {
  if (linkedRun !== '') return { ...noTrials(), runs: [linkedRun] }
  // The trials of an earlier new document have nothing to do with this one.
  return opened.id === null && draft === null ? noTrials() : loadTrials(key)
}

function useSelectionInAddress(linkedRun: string): void {
  const change = useSearchChange()
  const operator = useEditorState(({ selected }) => (selected.size === 1 ? [...selected][0] : undefined))
  const written = useRef(operator)
  useEffect(() => {
    // The browser remembers the linked run from now on. Left in the address, it would replace later trials at a reload.
    if (linkedRun !== '') change({ run: undefined, panel: 'output' })
    if (written.current === operator) return
    written.current = operator
    change({ operator, port: undefined, attempt: undefined, line: undefined })
    // `change` is a new function at each render.
    // oxlint-disable-next-line react/exhaustive-deps
  }, [operator, linkedRun])
}
