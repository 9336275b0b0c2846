/** The team menu, and the owners in lists. Nothing of this shows while there is one team. */
import { Users } from 'lucide-react'
import { useEffect, type ReactNode } from 'react'
import { useTranslation } from 'react-i18next'
import { actForTeam, requests } from '../api/client.ts'
import { useIsOtherTeam, useSession } from '../api/session.ts'
import { MenuButton } from '../ui/menu.tsx'
import type { Column } from '../ui/table.tsx'
import styles from './navigation.module.css'
import { preferences, usePreferences } from './preferences.ts'
import { useRead } from '../api/queries.ts'

/** The chosen team, unless it has been removed since. */
export function useTeam(): string | undefined {
  const { team } = usePreferences()
  return useSession().data?.caller?.teams?.find((each) => each.team === team)?.team
}

export function TeamMenu() {
  const { t } = useTranslation()
  const teams = useSession().data?.caller?.teams
  const chosen = useTeam()
  useEffect(() => actForTeam(chosen), [chosen])
  if (teams === undefined) return null
  const shown = chosen === undefined ? t('team.all') : t('team.named', { team: chosen })
  const items = [{ team: '*', private: false }, ...teams].map(({ team, private: isPrivate }) => ({
    id: team,
    label: team === '*' ? t('team.all') : isPrivate ? t('team.private', { team }) : team,
    act: () => preferences.setState({ team }),
  }))
  return (
    <label className={styles['team']} data-chosen={chosen}>
      <MenuButton icon={Users} label={t('team.choose', { shown })} items={items} />
      <strong>{shown}</strong>
    </label>
  )
}

interface Owned {
  readonly team?: string | undefined
}

export function Owner({ team }: Owned) {
  const { t } = useTranslation()
  return team !== undefined && <span className="hint">{t('team.named', { team })}</span>
}

/** Live events and the grid do not name the owner, so it is read separately. */
export function useDagTeam(
  dag: { readonly id: string; readonly version: number } | undefined,
): string | undefined {
  const isOff = useSession().data?.caller?.teams === undefined || dag === undefined
  return useRead(requests.getDagVersion(dag?.id ?? '-', dag?.version ?? 1), { isOff }).data?.team
}

export const ForEditors = ({ team, children }: Owned & { readonly children: ReactNode }) =>
  useIsOtherTeam(team) ? null : children

const TeamTitle = () => useTranslation().t('team.title')

export const teamColumn = (rows: readonly Owned[]): Column<Owned>[] =>
  rows.some(({ team }) => team !== undefined)
    ? [{ title: <TeamTitle />, isOptional: true, cell: ({ team }) => team ?? '–' }]
    : []
