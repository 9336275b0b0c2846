import type { RunView } from '@celeriac/contracts/http'
import { useEffect, useRef, useState } from 'react'
import { useTranslation } from 'react-i18next'
import { countStates } from '../../run/run-changes.ts'

const everyMs = 5_000

/** Tells screen readers how the run stands, when that has changed, every five seconds at most. */
export function Announcer({ run }: { readonly run: RunView }) {
  const { t } = useTranslation()
  const counts = Object.entries(countStates(run.operators))
    .map(([state, count]) => `${count} ${t(`state.${state as RunView['operators'][number]['state']}`)}`)
    .join(', ')
  const text = `${run.dag_name} ${t(`state.${run.state}`)}: ${counts}`
  const latest = useRef(text)
  const [said, setSaid] = useState('')
  useEffect(() => {
    latest.current = text
  }, [text])
  useEffect(() => {
    const timer = setInterval(() => setSaid(latest.current), everyMs)
    return () => clearInterval(timer)
  }, [])
  return (
    <div aria-live="polite" className="unseen">
      {said}
    </div>
  )
}
