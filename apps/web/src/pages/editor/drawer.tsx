import { ChevronDown, Maximize2, Minimize2 } from 'lucide-react'
import { useState, type CSSProperties, type ReactNode } from 'react'
import { useTranslation } from 'react-i18next'
import { useSearchState } from '../../app/search.ts'
import { useEditor, useSelectedOperator, type Shown } from '../../canvas/editor-state.ts'
import { useProblems } from '../../canvas/problems/problem-counts.ts'
import { ProblemList } from '../../canvas/problems/problem-list.tsx'
import { offsetOf } from '../../canvas/problems/problem-places.ts'
import { ProblemsStatus } from '../../canvas/problems/problem-status.tsx'
import { OutputTools } from '../../preview/column-tools.tsx'
import { PreviewPanel } from '../../preview/preview-panel.tsx'
import { TrialLog, TrialOutput } from '../../trial/trial-output.tsx'
import { IconButton } from '../../ui/button.tsx'
import styles from './drawer.module.css'
import { PanelGrip, useChosenSize } from './panel-grip.tsx'

const parts = ['problems', 'preview', 'output', 'log'] as const
type Part = (typeof parts)[number]

export interface DrawerProps {
  readonly shown: Shown
  readonly dag: string | null
  /** Shown beside the tabs. */
  readonly status: ReactNode
}

/** The panel below the canvas: the document's problems, and the preview, output and log of the selected operator. */
export function Drawer({ shown, dag, status }: DrawerProps) {
  const { t } = useTranslation(['editor', 'preview'])
  const editor = useEditor()
  const operator = useSelectedOperator()
  const problems = useProblems()
  const due = problems.filter(({ isPending }) => isPending !== true)
  const [asked, setPart] = useSearchState<string>('panel', '')
  const [isTall, setTall] = useState(false)
  const share = useChosenSize('drawer')
  const part = parts.find((each) => each === asked)
  const hasErrors = due.some(({ severity }) => severity === 'error')
  const titles = {
    problems: t('problems.title'),
    preview: t('preview:title'),
    output: t('drawer.output'),
    log: t('drawer.log'),
  }
  const toggle = (own: Part, children: ReactNode = titles[own], tone?: string) => (
    <button
      type="button"
      className={styles['part']}
      aria-expanded={part === own}
      data-tone={tone}
      onClick={() => setPart(part === own ? '' : own)}
    >
      {children}
    </button>
  )
  const showText = ({
    line,
    column,
  }: {
    readonly line?: number | null
    readonly column?: number | null
  }): void => {
    const { typedText } = editor.store.getState()
    editor.set({ goTo: { offset: offsetOf(typedText, line ?? 1, column ?? 1) } })
    if (shown === 'canvas' || shown === 'list') editor.host.show('split')
  }
  return (
    <>
      {part !== undefined && !isTall && <PanelGrip panel="drawer" />}
      <div
        className={styles['drawer']}
        style={{ '--chosen': share && `${share}cqh` } as CSSProperties}
        data-part={part}
        data-tall={(isTall && part !== undefined) || undefined}
      >
        <div className={styles['bar']}>
          <div className={styles['parts']}>
            {toggle('problems', <ProblemsStatus />, hasErrors ? 'bad' : due.length > 0 ? 'warn' : undefined)}
            {toggle('preview')}
            {toggle('output')}
            {toggle('log')}
          </div>
          {status}
          {part !== undefined && (
            <span className={styles['sizes']}>
              <IconButton
                icon={isTall ? Minimize2 : Maximize2}
                label={t('drawer.tall')}
                isOn={isTall}
                onPress={() => setTall(!isTall)}
              />
              <IconButton icon={ChevronDown} label={t('drawer.close')} onPress={() => setPart('')} />
            </span>
          )}
        </div>
        {part !== undefined && (
          <section
            key={part}
            ref={part === 'problems' ? undefined : keepHeight}
            className={styles['content']}
            aria-label={t('drawer.of', { part: titles[part] })}
            tabIndex={0}
          >
            {part === 'problems' && problems.length > 0 && <ProblemList onShowText={showText} />}
            {part === 'preview' && <PreviewPanel operator={operator?.id ?? null} />}
            {part === 'output' && (
              <OutputTools operator={operator?.id ?? ''}>
                <TrialOutput dag={dag} operator={operator} />
              </OutputTools>
            )}
            {part === 'log' && <TrialLog operator={operator} />}
          </section>
        )}
      </div>
    </>
  )
}

/** An open panel grows with its content but does not shrink, or the canvas would jump at every change of selection. */
function keepHeight(content: HTMLElement): () => void {
  let most = 0
  const observer = new ResizeObserver(() => {
    most = Math.max(most, content.getBoundingClientRect().height)
    content.style.setProperty('--reached', `${most}px`)
  })
  observer.observe(content)
  return () => observer.disconnect()
}
