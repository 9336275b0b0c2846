import type { ErrorComponentProps } from '@tanstack/react-router'
import { RefreshCw } from 'lucide-react'
import { useEffect, useState } from 'react'
import { useTranslation } from 'react-i18next'
import { Button } from '../ui/button.tsx'
import { Fault } from '../ui/fault.tsx'
import { Page } from '../ui/page.tsx'
import styles from './shell.module.css'

function ReloadButton() {
  const { t } = useTranslation()
  return (
    <Button look="main" icon={RefreshCw} onPress={() => window.location.reload()}>
      {t('action.reload')}
    </Button>
  )
}

/** Offers a reload once a file of the console is missing, which is what an upgrade does to open tabs. */
export function ReloadOffer() {
  const { t } = useTranslation()
  const [isMissing, setMissing] = useState(false)
  useEffect(() => {
    const show = (): void => setMissing(true)
    window.addEventListener('vite:preloadError', show)
    return () => window.removeEventListener('vite:preloadError', show)
  }, [])
  if (!isMissing) return null
  return (
    <div className={styles['offer']} role="alert">
      {t('error.outdated')}
      <ReloadButton />
    </div>
  )
}

/** Takes the place of a page that failed to load or to render. The navigation stays. */
export function PageFailure({ error }: ErrorComponentProps) {
  const { t } = useTranslation()
  return (
    <Page title={t('error.page')} actions={<ReloadButton />}>
      <Fault error={error} />
    </Page>
  )
}
