import type { UserView } from '@celeriac/contracts/http'
import { KeyRound, UserCheck, UserPlus, UserX } from 'lucide-react'
import { useState } from 'react'
import { useTranslation } from 'react-i18next'
import { api } from '../../api/client.ts'
import { useChange } from '../../api/queries.ts'
import { useSession, type Role } from '../../api/session.ts'
import { ActButton } from '../../ui/act-button.tsx'
import { fieldFaults } from '../../training/field-faults.ts'
import { Button } from '../../ui/button.tsx'
import { Dialog } from '../../ui/dialog.tsx'
import { Fault, Note } from '../../ui/fault.tsx'
import { Select, TextField } from '../../ui/fields.tsx'
import { Row, Stack } from '../../ui/page.tsx'

export const roles: readonly Role[] = ['viewer', 'editor', 'admin']

const useHasPasswords = (): boolean => useSession().data?.is_password_login_on !== false

export function AddUser() {
  const { t } = useTranslation('admin')
  const [isOpen, setOpen] = useState(false)
  // An account that is made here has only a password, so nobody could sign in to it.
  if (!useHasPasswords()) return <Note>{t('users.onlySso')}</Note>
  return (
    <Row>
      <Button icon={UserPlus} onPress={() => setOpen(true)}>
        {t('users.new')}
      </Button>
      {isOpen && <NewUser onClose={() => setOpen(false)} />}
    </Row>
  )
}

function NewUser({ onClose }: { readonly onClose: () => void }) {
  const { t } = useTranslation(['admin', 'common'])
  const [texts, setTexts] = useState({ username: '', email: '', password: '' })
  const [role, setRole] = useState<Role>('viewer')
  const add = useChange(() => api.createUser({ ...texts, email: texts.email.trim() || null, role }), 'users')
  const faults = fieldFaults(add.error, Object.keys(texts))
  const field = (name: keyof typeof texts) => ({
    value: texts[name],
    fault: faults.at(name),
    onChange: (text: string) => setTexts({ ...texts, [name]: text }),
  })
  return (
    <Dialog
      title={t('users.new')}
      onClose={onClose}
      confirm={{
        children: t('common:action.save'),
        isDisabled: add.isPending,
        onPress: () => add.mutate(undefined, { onSuccess: onClose }),
      }}
    >
      <Stack>
        <TextField label={t('common:column.name')} autoComplete="off" {...field('username')} />
        <TextField
          label={t('users.email')}
          hint={t('users.optional')}
          type="email"
          autoComplete="off"
          {...field('email')}
        />
        <TextField
          label={t('users.password')}
          type="password"
          autoComplete="new-password"
          hint={t('users.passwordHint')}
          {...field('password')}
        />
        <Select
          label={t('users.role')}
          value={role}
          choices={roles.map((value) => ({ value, label: t(`roles.${value}`) }))}
          onChange={setRole}
        />
        <Fault error={faults.rest} />
      </Stack>
    </Dialog>
  )
}

export function UserActions({ user: { id, username: name, disabled, sso } }: { readonly user: UserView }) {
  const { t } = useTranslation('admin')
  const hasPasswords = useHasPasswords()
  const [password, setPassword] = useState('')
  const toggle = disabled ? 'enable' : 'disable'
  return (
    <Row>
      <ActButton
        role="admin"
        changes="users"
        icon={disabled ? UserCheck : UserX}
        isDangerous={!disabled}
        label={t(`users.${toggle}`)}
        title={t(`users.${toggle}Title`, { name })}
        meaning={t(`users.${toggle}Meaning`)}
        act={() => api.patchUser(id, { disabled: !disabled })}
      />
      <ActButton
        isShort
        isDangerous
        role="admin"
        changes="users"
        icon={KeyRound}
        label={t('users.reset')}
        title={t('users.resetTitle', { name })}
        meaning={t('users.resetMeaning')}
        whyNot={sso === true || !hasPasswords ? t('users.noPassword') : null}
        isIncomplete={password === ''}
        onOpen={() => setPassword('')}
        act={() => api.patchUser(id, { password })}
      >
        <TextField
          label={t('profile.new')}
          type="password"
          autoComplete="new-password"
          hint={t('users.passwordHint')}
          value={password}
          onChange={setPassword}
        />
      </ActButton>
    </Row>
  )
}
