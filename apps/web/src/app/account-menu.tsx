import type { CallerView } from '@celeriac/contracts/http'
import { useNavigate } from '@tanstack/react-router'
import { CircleUserRound } from 'lucide-react'
import { useTranslation } from 'react-i18next'
import { basePath } from '../api/base-path.ts'
import { api } from '../api/client.ts'
import { queryClient } from '../api/queries.ts'
import { MenuButton } from '../ui/menu.tsx'

export const nameOfCaller = ({ user, token, kind }: CallerView): string =>
  user?.username ?? token?.name ?? kind

export function AccountMenu({ caller }: { readonly caller: CallerView }) {
  const { t } = useTranslation()
  const navigate = useNavigate()
  const signOut = async (isEverywhere: boolean): Promise<void> => {
    await (isEverywhere ? api.logoutAll() : api.closeSession())
    // What was read with the rights of one person is not for the next.
    queryClient.clear()
    window.location.assign(`${basePath}/`)
  }
  const name = nameOfCaller(caller)
  return (
    <MenuButton
      icon={CircleUserRound}
      label={t('account.menu', { name })}
      items={[
        {
          id: 'profile',
          label: `${t('account.profile')} (${name}, ${caller.role})`,
          act: () => void navigate({ to: '/profile' }),
        },
        { id: 'sign-out', label: t('account.signOut'), act: () => void signOut(false) },
        ...(caller.user === null
          ? []
          : [{ id: 'end-all', label: t('account.endAll'), act: () => void signOut(true) }]),
      ]}
    />
  )
}
