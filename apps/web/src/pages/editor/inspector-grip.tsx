import { useTranslation } from 'react-i18next'
import styles from './editor.module.css'

const [least, most] = [25, 75]

interface InspectorGripProps {
  /** The width of the form, in percent of the editor. */
  readonly share: number
  readonly onChange: (share: number) => void
}

/** The movable line between the canvas and the form. */
export function InspectorGrip({ share, onChange }: InspectorGripProps) {
  const { t } = useTranslation('canvas')
  const resize = (wish: number): void => onChange(Math.min(most, Math.max(least, wish)))
  return (
    <div
      role="separator"
      tabIndex={0}
      className={styles['grip']}
      aria-label={t('resize')}
      aria-orientation="vertical"
      aria-valuemin={least}
      aria-valuemax={most}
      aria-valuenow={Math.round(share)}
      onKeyDown={({ key }) => {
        if (key === 'ArrowLeft') resize(share + 5)
        if (key === 'ArrowRight') resize(share - 5)
      }}
      onPointerDown={({ currentTarget, pointerId }) => currentTarget.setPointerCapture(pointerId)}
      onPointerMove={({ currentTarget, pointerId, clientX }) => {
        const frame = currentTarget.parentElement?.getBoundingClientRect()
        if (frame !== undefined && currentTarget.hasPointerCapture(pointerId))
          resize((100 * (frame.right - clientX)) / frame.width)
      }}
    />
  )
}
