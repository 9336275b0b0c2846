import { ownedKinds, type Store } from '@celeriac/core'

const few = 'admins make a few of them by hand'
const scans = {
  teams: few,
  team_members: few,
  schema_migrations: 'there are few',
  team_queues: few,
  pools: few,
}
const userId = '00000000-0000-4000-8000-000000000001'
const oneOfEach = ownedKinds.map((kind) => ({ kind, name: '1' }))
const only = (what: string, run: (store: Store) => Promise<unknown>, more = {}) => [
  { what, run, scans: { ...scans, ...more } },
]
const rare = 'a team is rarely removed, which is worth no index'

export const teamCases = {
  listTeams: only('all teams', (store) => store.listTeams()),
  createTeam: only('a team', (store) => store.createTeam('risk')),
  setTeamPrivate: only('a team', (store) => store.setTeamPrivate('risk', true)),
  readPrivacy: only('all owners', (store) => store.readPrivacy(), { models: 'all of them are wanted' }),
  listTeamMembers: only('all members', (store) => store.listTeamMembers(), {
    users: 'most users are members',
  }),
  setTeamMember: only('a member', (store) => store.setTeamMember({ team: 'risk', userId, role: null })),
  setSsoTeams: only('a user', (store) => store.setSsoTeams(userId, [{ team: 'none', role: 'editor' }])),
  findOwners: only('one of each kind', (store) => store.findOwners(oneOfEach)),
  findDagOwner: only('a DAG', (store) => store.findDagOwner('nightly'), {
    approval_steps: 'it is empty here, and has a primary key',
  }),
  moveToTeam: only('one of each kind', (store) => store.moveToTeam('default', oneOfEach)),
  deleteTeam: only('a team', (store) => store.deleteTeam('risk'), {
    dags: rare,
    models: rare,
    datasets: rare,
    schedules: rare,
  }),
}
