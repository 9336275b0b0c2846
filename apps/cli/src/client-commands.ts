import type { AddCommands } from './cli.ts'

type CommandGroup = readonly [names: readonly string[], load: () => Promise<AddCommands>]

/** The commands that need neither a broker nor a database, in the order of the help. Each loads only its own group. */
export const clientCommands: readonly CommandGroup[] = [
  [['init'], async () => (await import('./commands/init.ts')).initCommand],
  [['validate', 'compile'], async () => (await import('./commands/validate.ts')).validateCommand],
  [['apply'], async () => (await import('./commands/apply.ts')).applyCommand],
  [['run', 'runs', 'status'], async () => (await import('./commands/runs.ts')).runCommands],
  [['cancel', 'rerun', 'skip'], async () => (await import('./commands/run-changes.ts')).runChangeCommands],
  [
    ['experiments', 'tag', 'note'],
    async () => (await import('./commands/experiments.ts')).experimentCommands,
  ],
  [
    ['approvals', 'approve', 'reject'],
    async () => (await import('./commands/approvals.ts')).approvalCommands,
  ],
  [['items'], async () => (await import('./commands/items.ts')).itemsCommand],
  [['logs'], async () => (await import('./commands/logs.ts')).logsCommand],
  [['outputs'], async () => (await import('./commands/outputs.ts')).outputCommands],
  [['tracking'], async () => (await import('./commands/tracking.ts')).trackingCommands],
  [['explain'], async () => (await import('./commands/explain.ts')).explainCommand],
  [['dags'], async () => (await import('./commands/dags.ts')).dagCommands],
  [['schedules'], async () => (await import('./commands/schedules.ts')).scheduleCommands],
  [['backfill'], async () => (await import('./commands/backfill.ts')).backfillCommands],
  [['datasets'], async () => (await import('./commands/datasets.ts')).datasetCommands],
  [['algorithms'], async () => (await import('./commands/algorithms.ts')).algorithmCommands],
  [['models', 'predict'], async () => (await import('./commands/models.ts')).modelCommands],
  [['train'], async () => (await import('./commands/train.ts')).trainCommand],
  [['batch-predict'], async () => (await import('./commands/batch-predict.ts')).batchPredictCommand],
  [['task'], async () => (await import('./commands/task.ts')).taskCommand],
  [['attention', 'acknowledge'], async () => (await import('./commands/attention.ts')).attentionCommand],
  [['workers', 'queues'], async () => (await import('./commands/fleet.ts')).fleetCommands],
  [['connections'], async () => (await import('./commands/connections.ts')).connectionCommands],
  [['pools'], async () => (await import('./commands/pools.ts')).poolCommands],
  [['retention'], async () => (await import('./commands/retention.ts')).retentionCommand],
  [['notifications'], async () => (await import('./commands/notifications.ts')).notificationCommands],
  [['console'], async () => (await import('./commands/console.ts')).consoleCommand],
  [['context'], async () => (await import('./commands/contexts.ts')).contextCommands],
  [
    ['login', 'logout', 'password', 'whoami'],
    async () => (await import('./commands/login.ts')).loginCommands,
  ],
  [['users'], async () => (await import('./commands/users.ts')).userCommands],
  [['teams'], async () => (await import('./commands/teams.ts')).teamCommands],
  [['tokens'], async () => (await import('./commands/tokens.ts')).tokenCommands],
  [['audit'], async () => (await import('./commands/users.ts')).auditCommand],
]

/** The groups that this command line needs, or null if it needs other commands. */
export function findClientCommands(args: readonly string[]): readonly CommandGroup[] | null {
  const [first = ''] = args
  if (first === '--version' || first === '-V') return []
  const group = clientCommands.find(([names]) => names.includes(first))
  return group === undefined ? null : [group]
}
