const team = { name: 'risk', members: [{ username: 'risk-editor', role: 'editor', sso: false }] }
const dag = { kind: 'dag', name: 'nightly' }

export const teamExamples: Readonly<Record<string, unknown>> = {
  Team: team,
  TeamList: { items: [{ name: 'default' }, team] },
  TeamMemberBody: { role: 'editor' },
  TeamMember: { team: 'risk', username: 'risk-editor', role: 'editor' },
  TeamMoveBody: { objects: [dag] },
  TeamMove: { team: 'risk', moved: [{ ...dag, from: 'default' }], warnings: [] },
}
