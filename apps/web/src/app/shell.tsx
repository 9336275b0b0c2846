import { Outlet } from '@tanstack/react-router'
import { useTranslation } from 'react-i18next'
import { useSession } from '../api/session.ts'
import { SignIn } from '../pages/sign-in/sign-in.tsx'
import { Fault } from '../ui/fault.tsx'
import { ReloadOffer } from './load-failure.tsx'
import { Navigation } from './navigation.tsx'
import { SectionTabs } from './section-tabs.tsx'
import styles from './shell.module.css'
import { useOnce } from './use-once.ts'

/**
 * The frame of all pages. Where nobody is signed in it shows the sign-in in front of the page, which stays as it is: a
 * session that ends costs no work.
 */
export function Shell() {
  const { t } = useTranslation()
  const { data: session, error, refetch } = useSession()
  const wasKnown = useOnce(session !== undefined && session.caller !== null)
  if (session === undefined)
    return (
      <div className={styles['alone']}>
        {error === null ? t('loading') : <Fault error={error} onRetry={() => void refetch()} />}
      </div>
    )
  const { caller } = session
  return (
    <>
      <SignIn session={session} />
      {wasKnown && (
        <>
          <a href="#content" className={styles['skip']}>
            {t('nav.skip')}
          </a>
          <div className={styles['shell']} inert={caller === null}>
            <Navigation caller={caller} />
            <div className={styles['column']}>
              <SectionTabs />
              <main id="content" className={styles['main']} tabIndex={-1}>
                <Outlet />
              </main>
            </div>
          </div>
          <ReloadOffer />
        </>
      )}
    </>
  )
}
