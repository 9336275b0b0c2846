import { Code, Search, SlidersHorizontal, Sparkles, Tags, TrendingUp, type LucideIcon } from 'lucide-react'
import { useState } from 'react'
import { useTranslation } from 'react-i18next'
import { TemplateDialog } from './template-dialog.tsx'
import styles from './template-gallery.module.css'
import { templateIds, type TemplateId } from './templates.ts'

const icons: Readonly<Record<TemplateId, LucideIcon>> = {
  classify: Tags,
  regress: TrendingUp,
  search: SlidersHorizontal,
  score: Sparkles,
  python: Code,
  explore: Search,
}

/** Fills the empty canvas. Without the right to edit, it only says that the canvas is empty. */
export function TemplateGallery({ isOff }: { readonly isOff: boolean }) {
  const { t } = useTranslation('editor')
  const [chosen, setChosen] = useState<TemplateId | null>(null)
  return (
    <div className={styles['gallery']}>
      <h2>{t('canvas.empty')}</h2>
      {!isOff && (
        <>
          <p>{t('canvas.emptyMore')}</p>
          <ul aria-label={t('template.title')}>
            {templateIds.map((id) => {
              const Icon = icons[id]
              return (
                <li key={id}>
                  <button type="button" onClick={() => setChosen(id)}>
                    <Icon size={18} aria-hidden />
                    <strong>{t(`template.${id}.title`)}</strong>
                    <span>{t(`template.${id}.about`)}</span>
                  </button>
                </li>
              )
            })}
          </ul>
        </>
      )}
      {chosen !== null && <TemplateDialog template={chosen} onClose={() => setChosen(null)} />}
    </div>
  )
}
