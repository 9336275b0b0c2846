import type { ReactNode } from 'react'
import type { Tone } from './state.tsx'
import styles from './learn.module.css'

export const Tag = ({ children, tone = 'idle' }: { readonly children: ReactNode; readonly tone?: Tone }) => (
  <span className={styles['tag']} data-tone={tone}>
    {children}
  </span>
)

export const Small = ({ children }: { readonly children: ReactNode }) => (
  <span className="hint">{children}</span>
)
