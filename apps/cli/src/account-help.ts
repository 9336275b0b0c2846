const accounts = 'Accounts:'

/** The part of `commandHelp` about servers, users, teams and tokens. */
export const accountHelp = {
  console: { group: accounts, examples: ['celeriac console'] },
  context: { group: accounts, examples: ['celeriac context list'] },
  'context list': { group: accounts, examples: ['celeriac context list --json'] },
  'context add': {
    group: accounts,
    examples: [
      'celeriac context add production --server https://celeriac.example.org',
      'celeriac context add here --data-dir .celeriac',
    ],
  },
  'context use': { group: accounts, examples: ['celeriac context use production'] },
  'context remove': { group: accounts, examples: ['celeriac context remove production'] },
  login: {
    group: accounts,
    examples: ['celeriac login --username ann', 'celeriac login --username ci --json < password.txt'],
  },
  logout: { group: accounts, examples: ['celeriac logout', 'celeriac logout --all'] },
  password: {
    group: accounts,
    examples: ['celeriac password', 'celeriac password --json < two-lines.txt'],
  },
  whoami: { group: accounts, examples: ['celeriac whoami'] },
  users: { group: accounts, examples: ['celeriac users list'] },
  'users list': { group: accounts, examples: ['celeriac users list -n 200'] },
  'users add': {
    group: accounts,
    examples: ['celeriac users add ann --role editor --email ann@example.org'],
  },
  'users set-role': { group: accounts, examples: ['celeriac users set-role ann admin'] },
  'users disable': { group: accounts, examples: ['celeriac users disable ann'] },
  'users enable': { group: accounts, examples: ['celeriac users enable ann'] },
  'users reset-password': { group: accounts, examples: ['celeriac users reset-password ann'] },
  teams: { group: accounts, examples: ['celeriac teams list'] },
  'teams list': { group: accounts, examples: ['celeriac teams list --json'] },
  'teams add': { group: accounts, examples: ['celeriac teams add risk'] },
  'teams remove': { group: accounts, examples: ['celeriac teams remove risk'] },
  'teams grant': { group: accounts, examples: ['celeriac teams grant risk risk-editor editor'] },
  'teams revoke': { group: accounts, examples: ['celeriac teams revoke risk risk-editor'] },
  'teams move': { group: accounts, examples: ['celeriac teams move risk --dag nightly --model churn'] },
  tokens: { group: accounts, examples: ['celeriac tokens list'] },
  'tokens list': { group: accounts, examples: ['celeriac tokens list --all'] },
  'tokens create': {
    group: accounts,
    examples: [
      'celeriac tokens create nightly --days 30',
      'celeriac tokens create checkout --model fraud churn',
      'celeriac tokens create dashboard --role viewer --scope read',
    ],
  },
  'tokens revoke': {
    group: accounts,
    examples: ['celeriac tokens revoke 01a1fc1c-c625-74b9-83de-9685714d747d'],
  },
  audit: { group: accounts, examples: ['celeriac audit -n 20', 'celeriac audit --json'] },
}
