import { useTranslation } from 'react-i18next'
import { createStore, useStore } from 'zustand'
import { persist } from 'zustand/middleware'
import styles from './editor.module.css'

type Panel = 'form' | 'drawer'

/** The sizes that somebody has chosen in this browser, in percent of the editor. */
const chosenSizes = createStore<Partial<Record<Panel, number | undefined>>>()(
  persist(() => ({}), { name: 'celeriac-editor-panels' }),
)
export const useChosenSize = (panel: Panel): number | undefined =>
  useStore(chosenSizes, (sizes) => sizes[panel])

const [least, most] = [25, 75]
const grips = {
  form: { orientation: 'vertical', usual: 35, larger: 'ArrowLeft', smaller: 'ArrowRight' },
  drawer: { orientation: 'horizontal', usual: 45, larger: 'ArrowUp', smaller: 'ArrowDown' },
} as const

/** The movable line between the canvas and a panel. A double-click gives the panel its own size again. */
export function PanelGrip({ panel }: { readonly panel: Panel }) {
  const { t } = useTranslation('canvas')
  const { orientation, usual, larger, smaller } = grips[panel]
  const share = useChosenSize(panel) ?? usual
  const resize = (wish: number) => chosenSizes.setState({ [panel]: Math.min(most, Math.max(least, wish)) })
  return (
    <div
      role="separator"
      tabIndex={0}
      className={styles['grip']}
      aria-label={t(`resize.${panel}`)}
      aria-orientation={orientation}
      aria-valuemin={least}
      aria-valuemax={most}
      aria-valuenow={Math.round(share)}
      onKeyDown={({ key }) => {
        if (key === larger) resize(share + 5)
        if (key === smaller) resize(share - 5)
      }}
      onDoubleClick={() => chosenSizes.setState({ [panel]: undefined })}
      onPointerDown={({ currentTarget, pointerId }) => currentTarget.setPointerCapture(pointerId)}
      onPointerMove={({ currentTarget, pointerId, clientX, clientY }) => {
        const frame = currentTarget.parentElement?.getBoundingClientRect()
        if (frame === undefined || !currentTarget.hasPointerCapture(pointerId)) return
        const { right, width, bottom, height } = frame
        resize(100 * (panel === 'form' ? (right - clientX) / width : (bottom - clientY) / height))
      }}
    />
  )
}
