import { useEffect, useRef, useState } from 'react'
import { lockTab, type TabLock } from './tab-lock.ts'
import type { OpenDraft } from './use-draft.ts'

export interface TabLockState {
  readonly isOurs: boolean
  readonly takeOver: () => void
}

/** Whether this tab may write the draft. Taking over brings in what the other tab had. */
export function useTabLock(key: string, { keep, reload }: OpenDraft): TabLockState {
  const [isOurs, setOurs] = useState(true)
  const lock = useRef<TabLock | null>(null)
  useEffect(() => {
    lock.current = lockTab({
      key,
      onGive: keep,
      onChange(isNowOurs) {
        if (isNowOurs) void reload().then(() => setOurs(true))
        else setOurs(false)
      },
    })
    return () => lock.current?.end()
  }, [key, keep, reload])
  return { isOurs, takeOver: () => lock.current?.takeOver() }
}
