import { useStore } from '@xyflow/react'
import type { CSSProperties } from 'react'

/** Keeps a button on the canvas at least 24 pixels wide and high on the screen. */
export function useTargetStyle(): CSSProperties {
  const size = useStore(({ transform: [, , scale] }) => Math.ceil(24 / Math.min(1, scale)))
  return { minWidth: size, minHeight: size }
}
