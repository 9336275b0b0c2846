import type { JsonObject } from '@celeriac/core'
import { useState } from 'react'
import { FaultLines } from '../../forms/field-frame.tsx'
import { FileBrowser } from '../../steps/file-browser.tsx'
import { entryOf, useStepFiles, type FailedLine } from '../../steps/step-files.ts'
import { Loaded } from '../../ui/loaded.tsx'
import styles from './run.module.css'

export interface OperatorCodeProps {
  readonly params: JsonObject
  readonly failed: FailedLine | null
}

/** The code that a Python step ran. It opens at the line that failed. */
export function OperatorCode({ params, failed }: OperatorCodeProps) {
  const files = useStepFiles(params)
  const [chosen, setChosen] = useState<string | null>(null)
  const path = chosen ?? failed?.path ?? entryOf(params)
  return (
    <div className={styles['section']}>
      <FaultLines faults={failed === null ? [] : [failed]} />
      <Loaded from={files}>
        {(found) => <FileBrowser files={found} path={path} onChoose={setChosen} failed={failed} />}
      </Loaded>
    </div>
  )
}
