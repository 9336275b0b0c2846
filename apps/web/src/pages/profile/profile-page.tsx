import { useState } from 'react'
import { useTranslation } from 'react-i18next'
import { api } from '../../api/client.ts'
import { useChange } from '../../api/queries.ts'
import { useSession } from '../../api/session.ts'
import { nameOfCaller } from '../../app/account-menu.tsx'
import { Button } from '../../ui/button.tsx'
import { Fault, Note } from '../../ui/fault.tsx'
import { TextField } from '../../ui/fields.tsx'
import { When } from '../../ui/format.tsx'
import { Card, Facts, Page, Row, Stack } from '../../ui/page.tsx'
import { TokensTab } from '../admin/tokens-tab.tsx'

export function ProfilePage() {
  const { t } = useTranslation('admin')
  const { t: common } = useTranslation()
  const caller = useSession().data?.caller
  if (caller === null || caller === undefined) return null
  const isSso = caller.user?.sso === true
  return (
    <Page title={common('account.profile')}>
      <Card title={nameOfCaller(caller)}>
        <Facts
          facts={[
            [t('users.role'), t(`roles.${caller.role}`)],
            [t('users.email'), caller.user?.email ?? '–'],
            ...(isSso ? [[t('users.signIn'), t('users.sso')] as const] : []),
            [t('profile.until'), <When key="until" at={caller.token?.expires_at} />],
          ]}
        />
      </Card>
      {caller.user !== null && caller.kind === 'session' && !isSso && <ChangePassword />}
      {caller.kind !== 'api' && (
        <Card title={t('tokens.title')}>
          <TokensTab />
        </Card>
      )}
    </Page>
  )
}

const nothing = { current: '', next: '', again: '' }

function ChangePassword() {
  const { t } = useTranslation('admin')
  const [given, setGiven] = useState(nothing)
  const change = useChange(() => api.changePassword({ current: given.current, new: given.next }))
  const field = (name: keyof typeof nothing, autoComplete: string) => ({
    type: 'password' as const,
    autoComplete,
    value: given[name],
    onChange: (value: string) => setGiven({ ...given, [name]: value }),
  })
  const isTypedTwice = given.next === given.again
  return (
    <Card title={t('profile.password')}>
      <Stack>
        <Row>
          <TextField label={t('profile.current')} {...field('current', 'current-password')} />
          <TextField label={t('profile.new')} {...field('next', 'new-password')} />
          <TextField
            label={t('profile.again')}
            fault={isTypedTwice || given.again === '' ? null : t('profile.differs')}
            {...field('again', 'new-password')}
          />
          <Button
            look="main"
            isDisabled={change.isPending || given.next === '' || !isTypedTwice}
            onPress={() => change.mutate(undefined, { onSuccess: () => setGiven(nothing) })}
          >
            {t('profile.change')}
          </Button>
        </Row>
        <Fault error={change.error} />
        {change.data !== undefined && (
          <Note tone="good">{t('profile.changed', { count: change.data.revoked })}</Note>
        )}
      </Stack>
    </Card>
  )
}
