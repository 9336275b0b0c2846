import type { AddCommands } from './cli.ts'

type CommandGroup = readonly [names: readonly string[], load: () => Promise<AddCommands>]

/** The commands that need neither a broker nor a database, in the order of the help. Each loads only its own group. */
export const clientCommands: readonly CommandGroup[] = [
  [['init'], async () => (await import('./commands/dags/init.ts')).initCommand],
  [['validate', 'compile'], async () => (await import('./commands/dags/validate.ts')).validateCommand],
  [['apply'], async () => (await import('./commands/dags/apply.ts')).applyCommand],
  [['run', 'runs', 'status'], async () => (await import('./commands/runs/runs.ts')).runCommands],
  [
    ['cancel', 'rerun', 'skip'],
    async () => (await import('./commands/runs/run-changes.ts')).runChangeCommands,
  ],
  [
    ['experiments', 'tag', 'note'],
    async () => (await import('./commands/runs/experiments.ts')).experimentCommands,
  ],
  [
    ['approvals', 'approve', 'reject'],
    async () => (await import('./commands/runs/approvals.ts')).approvalCommands,
  ],
  [['items'], async () => (await import('./commands/runs/items.ts')).itemsCommand],
  [['logs'], async () => (await import('./commands/runs/logs.ts')).logsCommand],
  [['outputs'], async () => (await import('./commands/data/outputs.ts')).outputCommands],
  [['tracking'], async () => (await import('./commands/runs/tracking.ts')).trackingCommands],
  [['explain'], async () => (await import('./commands/runs/explain.ts')).explainCommand],
  [['dags'], async () => (await import('./commands/dags/dags.ts')).dagCommands],
  [['schedules'], async () => (await import('./commands/dags/schedules.ts')).scheduleCommands],
  [['backfill'], async () => (await import('./commands/dags/backfill.ts')).backfillCommands],
  [['repair'], async () => (await import('./commands/dags/repair.ts')).repairCommand],
  [['datasets'], async () => (await import('./commands/data/datasets.ts')).datasetCommands],
  [['algorithms'], async () => (await import('./commands/dags/algorithms.ts')).algorithmCommands],
  [['models', 'predict'], async () => (await import('./commands/models/models.ts')).modelCommands],
  [['train'], async () => (await import('./commands/models/train.ts')).trainCommand],
  [['batch-predict'], async () => (await import('./commands/models/batch-predict.ts')).batchPredictCommand],
  [['task'], async () => (await import('./commands/tasks/task.ts')).taskCommand],
  [['attention', 'acknowledge'], async () => (await import('./commands/runs/attention.ts')).attentionCommand],
  [['workers', 'queues'], async () => (await import('./commands/workers/fleet.ts')).fleetCommands],
  [['connections'], async () => (await import('./commands/data/connections.ts')).connectionCommands],
  [['pools'], async () => (await import('./commands/operations/pools.ts')).poolCommands],
  [['retention'], async () => (await import('./commands/operations/retention.ts')).retentionCommand],
  [
    ['notifications'],
    async () => (await import('./commands/operations/notifications.ts')).notificationCommands,
  ],
  [['console'], async () => (await import('./commands/accounts/console.ts')).consoleCommand],
  [['context'], async () => (await import('./commands/accounts/contexts.ts')).contextCommands],
  [
    ['login', 'logout', 'password', 'whoami'],
    async () => (await import('./commands/accounts/login.ts')).loginCommands,
  ],
  [['users'], async () => (await import('./commands/accounts/users.ts')).userCommands],
  [['teams'], async () => (await import('./commands/accounts/teams.ts')).teamCommands],
  [['tokens'], async () => (await import('./commands/accounts/tokens.ts')).tokenCommands],
  [['audit'], async () => (await import('./commands/accounts/users.ts')).auditCommand],
]

/** The groups that this command line needs, or null if it needs other commands. */
export function findClientCommands(args: readonly string[]): readonly CommandGroup[] | null {
  const [first = ''] = args
  if (first === '--version' || first === '-V') return []
  const group = clientCommands.find(([names]) => names.includes(first))
  return group === undefined ? null : [group]
}
