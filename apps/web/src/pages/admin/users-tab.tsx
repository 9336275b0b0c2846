import type { UserView } from '@celeriac/contracts/http'
import { UserPlus } from 'lucide-react'
import { useState } from 'react'
import { useTranslation } from 'react-i18next'
import { api, requests } from '../../api/client.ts'
import { useChange, usePages } from '../../api/queries.ts'
import type { Role } from '../../api/session.ts'
import { Button } from '../../ui/button.tsx'
import { Dialog } from '../../ui/dialog.tsx'
import { Fault } from '../../ui/fault.tsx'
import { Select, TextField } from '../../ui/fields.tsx'
import { When } from '../../ui/format.tsx'
import { More } from '../../ui/loaded.tsx'
import { Row, Stack } from '../../ui/page.tsx'
import { Table } from '../../ui/table.tsx'

const roles: readonly Role[] = ['viewer', 'editor', 'admin']

export function UsersTab() {
  const { t } = useTranslation('admin')
  const { t: common } = useTranslation()
  const users = usePages(requests.listUsers({ limit: 100 }))
  const [isAdding, setAdding] = useState(false)
  const change = useChange(
    ({ id, ...body }: Pick<UserView, 'id'> & Partial<Pick<UserView, 'role' | 'disabled'>>) =>
      api.patchUser(id, body),
    'users',
  )
  const choices = roles.map((role) => ({ value: role, label: t(`roles.${role}`) }))
  return (
    <Stack>
      <Row>
        <Button icon={UserPlus} onPress={() => setAdding(true)}>
          {t('users.new')}
        </Button>
      </Row>
      <Fault error={users.error ?? change.error} />
      <Table
        label={t('users.title')}
        rows={users.items}
        keyOf={({ id }) => id}
        empty={users.isPending ? common('loading') : t('users.none')}
        columns={[
          { title: common('column.name'), cell: ({ username }) => username },
          { title: t('users.email'), cell: ({ email }) => email ?? '–' },
          { title: t('users.signIn'), cell: ({ sso }) => t(sso === true ? 'users.sso' : 'users.password') },
          {
            title: t('users.role'),
            width: '220px',
            cell: ({ id, role, username, sso }) =>
              sso === true ? (
                t(`roles.${role}`)
              ) : (
                <Select
                  isLabelHidden
                  label={t('users.roleOf', { name: username })}
                  value={role}
                  choices={choices}
                  onChange={(chosen) => change.mutate({ id, role: chosen })}
                />
              ),
          },
          { title: common('column.created'), cell: ({ created_at: made }) => <When at={made} /> },
          {
            title: common('column.actions'),
            cell: ({ id, disabled }) => (
              <Button
                look={disabled ? 'plain' : 'danger'}
                onPress={() => change.mutate({ id, disabled: !disabled })}
              >
                {t(disabled ? 'users.enable' : 'users.disable')}
              </Button>
            ),
          },
        ]}
      />
      <More of={users} />
      {isAdding && <NewUser onClose={() => setAdding(false)} />}
    </Stack>
  )
}

function NewUser({ onClose }: { readonly onClose: () => void }) {
  const { t } = useTranslation('admin')
  const { t: common } = useTranslation()
  const [user, setUser] = useState<{ username: string; password: string; role: Role }>({
    username: '',
    password: '',
    role: 'viewer',
  })
  const add = useChange(() => api.createUser(user), 'users')
  return (
    <Dialog
      title={t('users.new')}
      onClose={onClose}
      confirm={{
        children: common('action.save'),
        isDisabled: add.isPending,
        onPress: () => add.mutate(undefined, { onSuccess: onClose }),
      }}
    >
      <Stack>
        <TextField
          label={common('column.name')}
          autoComplete="off"
          value={user.username}
          onChange={(username) => setUser({ ...user, username })}
        />
        <TextField
          label={t('users.password')}
          type="password"
          autoComplete="new-password"
          hint={t('users.passwordHint')}
          value={user.password}
          onChange={(password) => setUser({ ...user, password })}
        />
        <Select
          label={t('users.role')}
          value={user.role}
          choices={roles.map((role) => ({ value: role, label: t(`roles.${role}`) }))}
          onChange={(role) => setUser({ ...user, role })}
        />
        <Fault error={add.error} />
      </Stack>
    </Dialog>
  )
}
