import type { JsonObject } from '@celeriac/core'
import { codeParams } from '@celeriac/dag'
import { useQuery } from '@tanstack/react-query'
import { Files, Maximize2 } from 'lucide-react'
import { useState } from 'react'
import { useTranslation } from 'react-i18next'
import { api } from '../api/client.ts'
import { useEditor } from '../canvas/editor-state.ts'
import { useTitles } from '../canvas/titles.ts'
import { setParam } from '../document/commands/index.ts'
import { readDocument, type Operator } from '../document/document.ts'
import { isEqual, textIn } from '../document/json.ts'
import { CodeDialog } from '../forms/code/code-field.tsx'
import { FaultLines, type FieldFault } from '../forms/field-frame.tsx'
import { Button } from '../ui/button.tsx'
import { Note } from '../ui/fault.tsx'
import { Loaded } from '../ui/loaded.tsx'
import { CodeEditor } from './code-editor.tsx'
import { FilesDialog } from './files-dialog.tsx'
import { entryOf, findFailedLine, inlineName, useStepFiles, type FailedLine } from './step-files.ts'
import styles from './steps.module.css'

export interface StepCodeProps {
  readonly dag: string | null
  readonly operator: Operator
  /** Why the code cannot be changed, or null. */
  readonly whyNot: string | null
  readonly faults: readonly FieldFault[]
}

/** Blank lines at the end would turn the document's `|` block into one long quoted line. */
const tidyCode = (text: string): string => text.trimEnd() && `${text.trimEnd()}\n`

/** Inline code is edited in place. Files are shown, and edited in a dialog because each change is an upload. */
export function StepCode({ dag, operator, whyNot, faults }: StepCodeProps) {
  const { t } = useTranslation(['editor', 'forms'])
  const editor = useEditor()
  const titles = useTitles()
  const { id, params } = operator
  const files = useStepFiles(params)
  const failed = useLastFailure(dag, operator)
  const [isOpen, setOpen] = useState(false)
  const [isWide, setWide] = useState(false)
  const entry = entryOf(params)
  const [typed, setTyped] = useState('')
  const code = textIn(params['code']) ?? ''
  const type = (text: string): void => {
    setTyped(text)
    editor.change((now) => setParam(now, { id, name: 'code', value: tidyCode(text) }), `${id} code`)
  }
  const apply = (inline: string | undefined, bundle: string | undefined): void =>
    editor.change((now) =>
      setParam(setParam(now, { id, name: 'code', value: inline && tidyCode(inline) }), {
        id,
        name: 'bundle',
        value: bundle,
      }),
    )
  const inline = {
    text: tidyCode(typed) === code ? typed : code,
    onChange: whyNot === null ? type : undefined,
    undoable: editor,
  }
  const allFaults =
    failed === null
      ? faults
      : [
          ...faults,
          {
            message: t('step.lastFailure', { message: failed.message }),
            position: failed.path === entry ? { line: failed.line } : undefined,
          },
        ]
  return (
    <section className={styles['inline']}>
      <div className={styles['title']}>
        <h3 className="ellipsis">{entry === inlineName ? t('step.code') : entry}</h3>
        <Button icon={Files} onPress={() => setOpen(true)}>
          {t(whyNot === null ? 'step.editFiles' : 'step.viewFiles')}
        </Button>
      </div>
      {whyNot !== null && <Note>{whyNot}</Note>}
      {entry === inlineName ? (
        <>
          <CodeEditor {...inline} path={entry} failed={failed} faults={faults} />
          <Button icon={Maximize2} onPress={() => setWide(true)}>
            {t('forms:code.expand', { name: t('step.code') })}
          </Button>
        </>
      ) : (
        <Loaded from={files}>
          {({ [entry]: text }) =>
            typeof text === 'string' && <CodeEditor path={entry} text={text} failed={failed} />
          }
        </Loaded>
      )}
      <FaultLines faults={allFaults} />
      {isWide && (
        <CodeDialog
          {...inline}
          language="python"
          label={titles.operator(id)}
          faults={allFaults}
          onClose={() => setWide(false)}
        />
      )}
      {isOpen && (
        <FilesDialog
          title={titles.operator(id)}
          params={params}
          whyNot={whyNot}
          failed={failed}
          onApply={apply}
          onClose={() => setOpen(false)}
        />
      )}
    </section>
  )
}

/** The line at which the step failed in the DAG's newest run, as long as its code is the same. */
function useLastFailure(dag: string | null, { id, params }: Operator): FailedLine | null {
  const { data } = useQuery({
    queryKey: ['last failure', dag, id],
    async queryFn({ signal }) {
      const [newest] = dag === null ? [] : (await api.listRuns({ dag, limit: 1 }, { signal })).items
      if (newest === undefined) return null
      const run = await api.getRun(newest.id, { signal })
      const failed = findFailedLine(run.operators.find((each) => each.id === id)?.error)
      if (failed === null) return null
      const { document } = await api.getDagVersion(run.dag_id, run.dag_version, { signal })
      return { failed, params: readDocument(document as JsonObject).operators.get(id)?.params }
    },
  })
  return data != null && codeParams.every((name) => isEqual(data.params?.[name], params[name]))
    ? data.failed
    : null
}
