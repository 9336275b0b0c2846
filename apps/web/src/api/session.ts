import { createContext, useContext } from 'react'
import { useTranslation } from 'react-i18next'
import { requests } from './client.ts'
import { keyOf, useRead } from './queries.ts'

export const sessionKey = keyOf(requests.getSession())
export const useSession = () => useRead(requests.getSession())

const ranks = { viewer: 0, editor: 1, admin: 2 } as const
export type Role = keyof typeof ranks

/** Whether the person may do what needs this role. The server decides; the page only says so beforehand. */
export function useMay(role: Role): boolean {
  const caller = useSession().data?.caller
  return caller !== null && caller !== undefined && ranks[caller.role] >= ranks[role]
}

/** The reason to show on a control that needs this role; null if the person has it. */
export function useWhyNot(role: Role): string | null {
  const { t } = useTranslation()
  return useMay(role) ? null : t('needsRole', { role })
}

/** As `useWhyNot`, for a role in each team. If the team is not known, the role in any team will do. */
export function useWhyNotByTeam(role: Role): (team: string | undefined) => string | null {
  const { t } = useTranslation()
  const whyNot = useWhyNot(role)
  const teams = useSession().data?.caller?.teams
  return (team) => {
    if (teams === undefined) return whyNot
    if (teams.some((each) => each.team === (team ?? each.team) && ranks[each.role] >= ranks[role]))
      return null
    return team === undefined ? t('needsRole', { role }) : t('team.needsRole', { role, team })
  }
}

export const useWhyNotInTeam = (role: Role, team: string | undefined): string | null =>
  useWhyNotByTeam(role)(team)

/** The team that owns the subject of the page. It is undefined while there is one team. */
export const OwnerContext = createContext<string | undefined>(undefined)

/** Whether the person cannot edit in this team, by default the owner of the page. Such a team's buttons are hidden. */
export function useIsOtherTeam(team?: string): boolean {
  const ofPage = useContext(OwnerContext)
  const owner = team ?? ofPage
  return useWhyNotInTeam('editor', owner) !== null && owner !== undefined
}
