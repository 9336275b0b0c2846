import { basePath } from '../../api/base-path.ts'

/** Of two tabs with the same draft one writes; the other reads and may take over. */
export interface TabLock {
  readonly takeOver: () => void
  readonly end: () => void
}

interface Message {
  readonly kind: 'ask' | 'held' | 'take' | 'taken'
  readonly key: string
  readonly from: string
  /** Of `taken`: the tab that writes from now on. */
  readonly to?: string
}

/** A tab that was closed by force gives nothing back. */
const answerMs = 700

export interface TabLockOptions {
  readonly key: string
  /** Called with false when another tab writes. */
  readonly onChange: (isOurs: boolean) => void
  /** Before another tab takes over: what is not kept yet is kept now. */
  readonly onGive: () => Promise<void>
}

/** `navigator.locks` and `crypto.randomUUID` are missing on plain HTTP under a host name. */
export function lockTab({ key, onChange, onGive }: TabLockOptions): TabLock {
  if (typeof BroadcastChannel === 'undefined') return { takeOver: () => onChange(true), end: () => undefined }
  const own = `${Date.now()} ${Math.random()}`
  const channel = new BroadcastChannel(`celeriac-editor${basePath}`)
  let isOurs = true
  let waiting: ReturnType<typeof setTimeout> | undefined
  const say = (kind: Message['kind'], to?: string): void =>
    channel.postMessage({ kind, key, from: own, ...(to === undefined ? {} : { to }) } satisfies Message)
  const take = (): void => {
    clearTimeout(waiting)
    if (isOurs) return
    isOurs = true
    onChange(true)
  }
  channel.addEventListener('message', ({ data }: MessageEvent<Message>) => {
    if (data.key !== key || data.from === own) return
    if (data.kind === 'ask' && isOurs) say('held')
    if (data.kind === 'held') {
      isOurs = false
      onChange(false)
    }
    if (data.kind === 'take' && isOurs) {
      isOurs = false
      onChange(false)
      void onGive().then(() => say('taken', data.from))
    }
    if (data.kind === 'taken' && data.to === own) take()
  })
  say('ask')
  return {
    takeOver() {
      say('take')
      waiting = setTimeout(take, answerMs)
    },
    end() {
      clearTimeout(waiting)
      channel.close()
    },
  }
}
