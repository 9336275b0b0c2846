import type { SessionView } from '@celeriac/contracts/http'
import { useEffect, useState, type FormEvent } from 'react'
import { useTranslation } from 'react-i18next'
import { basePath } from '../../api/base-path.ts'
import { api, ApiError } from '../../api/client.ts'
import { queryClient } from '../../api/queries.ts'
import { sessionKey } from '../../api/session.ts'
import { useOnce } from '../../app/use-once.ts'
import { Button } from '../../ui/button.tsx'
import { Fault, Note } from '../../ui/fault.tsx'
import { TextField } from '../../ui/fields.tsx'
import styles from './sign-in.module.css'
import { ssoFailure, startSso } from './sso.ts'

type Way = 'sso' | 'password' | 'token' | 'register'

/** The link of `celeriac console`: behind the `#`, where neither logs nor other sites see it. */
function takeLink(): string | null {
  const link = new URLSearchParams(window.location.hash.slice(1)).get('link')
  if (link !== null) window.history.replaceState(null, '', window.location.pathname + window.location.search)
  return link
}

export function SignIn({ session }: { readonly session: SessionView }) {
  const { t } = useTranslation('signIn')
  const hasSso = session.is_sso_on === true
  const hasPassword = session.is_password_login_on !== false
  const [way, changeWay] = useState<Way>(hasSso ? 'sso' : hasPassword ? 'password' : 'token')
  const [given, setGiven] = useState({ username: '', password: '', token: '', email: '' })
  const [error, setError] = useState(ssoFailure)
  const [isBusy, setBusy] = useState(false)
  const [isLinkUsed, setLinkUsed] = useState(false)
  const wasSignedIn = useOnce(session.caller !== null)

  const setWay = (next: Way): void => {
    changeWay(next)
    setError(null)
  }
  // What went wrong before a sign-in, here or in another tab, must not show when that session ends.
  if (session.caller !== null && (error !== null || isLinkUsed)) {
    setError(null)
    setLinkUsed(false)
  }

  const open = async (body: Readonly<Record<string, string>>): Promise<void> => {
    const opened = await api.openSession(body)
    queryClient.setQueryData(sessionKey, opened)
    await queryClient.invalidateQueries()
  }
  useEffect(() => {
    const followLink = (): void => {
      const link = takeLink()
      if (link !== null) open({ link }).catch(() => setLinkUsed(true))
    }
    followLink()
    // A link that is pasted into this tab changes only the fragment, which does not reload the page.
    window.addEventListener('hashchange', followLink)
    return () => window.removeEventListener('hashchange', followLink)
  }, [])
  if (session.caller !== null) return null

  const submit = async (event: FormEvent): Promise<void> => {
    event.preventDefault()
    const { username, password, token, email } = given
    setBusy(true)
    setError(null)
    try {
      if (way === 'sso') return await startSso()
      if (way === 'register') await api.register({ username, password, email: email === '' ? null : email })
      await open(way === 'token' ? { token: token.trim() } : { username, password })
      setGiven({ username: '', password: '', token: '', email: '' })
    } catch (cause) {
      setError(cause instanceof ApiError ? cause : new ApiError(0, {}))
    } finally {
      setBusy(false)
    }
  }
  const field = (name: keyof typeof given) => ({
    value: given[name],
    onChange: (value: string) => setGiven({ ...given, [name]: value }),
  })
  return (
    <div className={styles['page']}>
      <form className={styles['form']} onSubmit={(event) => void submit(event)} aria-label={t('title')}>
        <img src={`${basePath}/icon.svg`} alt="" width={40} height={40} />
        <h1>{way === 'register' ? t('register') : t('title')}</h1>
        {isLinkUsed && <Note tone="warn">{t('linkUsed')}</Note>}
        {wasSignedIn && <Note>{t(way === 'sso' ? 'lostSso' : 'lost')}</Note>}
        {way === 'token' && (
          <TextField
            key="token"
            label={t('tokenLabel')}
            hint={t('tokenHint')}
            type="password"
            isMono
            autoFocus
            {...field('token')}
          />
        )}
        {(way === 'password' || way === 'register') && (
          <>
            <TextField label={t('name')} autoComplete="username" autoFocus {...field('username')} />
            {way === 'register' && (
              <TextField label={t('email')} type="email" autoComplete="email" {...field('email')} />
            )}
            <TextField
              label={t('password')}
              type="password"
              autoComplete={way === 'register' ? 'new-password' : 'current-password'}
              {...field('password')}
            />
          </>
        )}
        <Fault error={error} />
        <Button type="submit" look="main" isDisabled={isBusy} autoFocus={way === 'sso'}>
          {t(way === 'register' || way === 'sso' ? way : 'submit')}
        </Button>
        <div className={styles['ways']}>
          {hasSso && way !== 'sso' && (
            <Button look="quiet" onPress={() => setWay('sso')}>
              {t('useSso')}
            </Button>
          )}
          {hasPassword && (way === 'sso' || way === 'token') && (
            <Button look="quiet" onPress={() => setWay('password')}>
              {t('usePassword')}
            </Button>
          )}
          {way !== 'token' && (
            <Button look="quiet" onPress={() => setWay('token')}>
              {t('token')}
            </Button>
          )}
          {session.is_registration_open && (
            <Button look="quiet" onPress={() => setWay(way === 'register' ? 'password' : 'register')}>
              {way === 'register' ? t('haveAccount') : t('register')}
            </Button>
          )}
        </div>
        {!hasSso && !wasSignedIn && !isLinkUsed && way !== 'register' && (
          <p className="hint">
            {t('first')} <code>celeriac console</code>
          </p>
        )}
      </form>
    </div>
  )
}
