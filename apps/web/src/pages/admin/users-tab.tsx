import type { UserView } from '@celeriac/contracts/http'
import { useTranslation } from 'react-i18next'
import { api, requests } from '../../api/client.ts'
import { useChange, usePages } from '../../api/queries.ts'
import { Tag } from '../../ui/tag.tsx'
import { Fault } from '../../ui/fault.tsx'
import { Select } from '../../ui/fields.tsx'
import { When } from '../../ui/format.tsx'
import { More } from '../../ui/loaded.tsx'
import { Stack } from '../../ui/page.tsx'
import { Table } from '../../ui/table.tsx'
import { AddUser, roles, UserActions } from './user-actions.tsx'

export function UsersTab() {
  const { t } = useTranslation('admin')
  const { t: common } = useTranslation()
  const users = usePages(requests.listUsers({ limit: 100 }))
  const change = useChange(
    ({ id, role }: Pick<UserView, 'id' | 'role'>) => api.patchUser(id, { role }),
    'users',
  )
  const choices = roles.map((role) => ({ value: role, label: t(`roles.${role}`) }))
  return (
    <Stack>
      <AddUser />
      <Fault error={users.error ?? change.error} />
      <Table
        label={t('users.title')}
        rows={users.items}
        keyOf={({ id }) => id}
        empty={users.isError ? common('unknown') : users.isPending ? common('loading') : t('users.none')}
        columns={[
          {
            title: common('column.name'),
            cell: ({ username, disabled }) => (
              <>
                {username} {disabled && <Tag tone="warn">{t('users.disabled')}</Tag>}
              </>
            ),
          },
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
            cell: (user) => <UserActions user={user} />,
          },
        ]}
      />
      <More of={users} />
    </Stack>
  )
}
