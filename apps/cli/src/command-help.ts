import { accountHelp } from './account-help.ts'

interface CommandHelp {
  readonly group: string
  /** Command lines that work as they stand, once their ids and files exist. */
  readonly examples: readonly string[]
}

const services = 'Services:'
const runs = 'Runs:'
const data = 'Data and models:'
const fleet = 'Fleet:'
const tasks = 'Tasks:'
const exampleRun = '01a1fc1c-c625-74b9-83de-9685714d747d'

/** What the help says besides descriptions and options, by command. */
export const commandHelp: Readonly<Record<string, CommandHelp>> = {
  standalone: {
    group: services,
    examples: ['celeriac standalone', 'celeriac standalone --http-port 9000 -c 4'],
  },
  scheduler: {
    group: services,
    examples: [
      'celeriac scheduler --amqp-url amqp://guest:guest@rabbit:5672 --database-url postgres://celeriac@postgres:5432/celeriac',
      'CELERIAC_CONFIG=/etc/celeriac.json celeriac scheduler',
    ],
  },
  worker: {
    group: services,
    examples: ['celeriac worker -c 8', 'celeriac worker --executor gpu=./gpu-executor.js -Q gpu'],
  },
  partitions: { group: services, examples: ['celeriac partitions', 'celeriac partitions --set 16'] },
  migrate: { group: services, examples: ['celeriac migrate', 'celeriac migrate --status --json'] },
  demo: { group: services, examples: ['celeriac demo'] },
  completion: {
    group: services,
    examples: [
      'celeriac completion bash',
      'celeriac completion fish > ~/.config/fish/completions/celeriac.fish',
    ],
  },
  setup: {
    group: services,
    examples: ['celeriac setup', 'celeriac setup --base-python /usr/bin/python3.12'],
  },
  compute: { group: services, examples: ['celeriac compute check'] },
  'compute check': {
    group: services,
    examples: [
      'celeriac compute check --config worker.json',
      'celeriac compute check --platforms spark=http://master:6066 --no-session',
    ],
  },
  init: {
    group: runs,
    examples: ['celeriac init credit', 'celeriac init clustering flowers', 'celeriac init project shop'],
  },
  compile: { group: runs, examples: ['celeriac compile dags/orders.yaml --target production'] },
  apply: {
    group: runs,
    examples: ['celeriac apply dags --dry-run', 'celeriac apply . --target production --prune --strict'],
  },
  validate: {
    group: runs,
    examples: [
      'celeriac validate examples/demo.yaml',
      'celeriac validate dags --strict',
      'celeriac validate examples/demo.yaml --data',
      'celeriac validate - --json < examples/demo.yaml',
    ],
  },
  run: {
    group: runs,
    examples: [
      'celeriac run examples/demo.yaml --watch',
      'celeriac run examples/sales.yaml -p day=2026-01-31 -p region=us',
      'celeriac run examples/demo.yaml --idempotency-key nightly-2026-11-21 --json',
    ],
  },
  runs: { group: runs, examples: ['celeriac runs --state failed -n 5', 'celeriac runs --json'] },
  dags: { group: runs, examples: ['celeriac dags list'] },
  'dags list': { group: runs, examples: ['celeriac dags list -n 10'] },
  'dags versions': { group: runs, examples: ['celeriac dags versions credit'] },
  'dags rename': { group: runs, examples: ['celeriac dags rename loans credit'] },
  'dags archive': { group: runs, examples: ['celeriac dags archive credit'] },
  'dags restore': { group: runs, examples: ['celeriac dags restore credit'] },
  'dags delete': { group: runs, examples: ['celeriac dags delete credit --yes'] },
  'dags show': {
    group: runs,
    examples: ['celeriac dags show credit', 'celeriac dags show credit --version 2 --source > credit.yaml'],
  },
  'dags grid': {
    group: runs,
    examples: ['celeriac dags grid sales', 'celeriac dags grid sales --state failed'],
  },
  'dags rerun': {
    group: runs,
    examples: [
      'celeriac dags rerun sales --from 2026-01-01 --plan',
      'celeriac dags rerun sales --from 2026-01-01 --until 2026-02-01 --newest',
    ],
  },
  'dags cancel': { group: runs, examples: ['celeriac dags cancel sales --all --plan'] },
  'dags pull': { group: runs, examples: ['celeriac dags pull credit credit-project'] },
  'dags register': { group: runs, examples: ['celeriac dags register examples/demo.yaml'] },
  'dags run': {
    group: runs,
    examples: [
      'celeriac dags run credit --watch',
      'celeriac dags run credit --from train --plan',
      'celeriac dags run credit --version 2 --json',
    ],
  },
  outputs: { group: runs, examples: ['celeriac outputs list latest'] },
  'outputs list': { group: runs, examples: [`celeriac outputs list ${exampleRun}`] },
  'outputs show': { group: runs, examples: ['celeriac outputs show latest split --port 1'] },
  'outputs rows': { group: runs, examples: ['celeriac outputs rows latest split --offset 1000 -n 20'] },
  'outputs chart': { group: runs, examples: ['celeriac outputs chart latest split --x AGE'] },
  'outputs download': {
    group: runs,
    examples: [
      'celeriac outputs download latest split --port 1 -o test.parquet',
      'celeriac outputs download latest split --where AGE=30 --format xlsx',
    ],
  },
  tracking: { group: runs, examples: ['celeriac tracking show latest train'] },
  'tracking show': { group: runs, examples: ['celeriac tracking show latest train --attempt 1'] },
  'tracking curve': { group: runs, examples: ['celeriac tracking curve latest train loss'] },
  'tracking download': { group: runs, examples: ['celeriac tracking download latest train roc.png'] },
  status: {
    group: runs,
    examples: [`celeriac status ${exampleRun}`, 'celeriac status latest --watch'],
  },
  cancel: { group: runs, examples: [`celeriac cancel ${exampleRun}`] },
  rerun: {
    group: runs,
    examples: [`celeriac rerun ${exampleRun}`, `celeriac rerun ${exampleRun} --from gbdt --watch`],
  },
  skip: { group: runs, examples: [`celeriac skip ${exampleRun} report --watch`] },
  experiments: {
    group: runs,
    examples: ['celeriac experiments --dag credit --sort auc', 'celeriac experiments --tag baseline --json'],
  },
  tag: { group: runs, examples: ['celeriac tag latest baseline', 'celeriac tag latest --remove baseline'] },
  note: { group: runs, examples: ["celeriac note latest 'Without the age column'"] },
  approvals: { group: runs, examples: ['celeriac approvals', 'celeriac approvals --run latest --json'] },
  approve: {
    group: runs,
    examples: ['celeriac approve latest', `celeriac approve ${exampleRun} sign_off --comment checked`],
  },
  reject: { group: runs, examples: [`celeriac reject ${exampleRun} sign_off --comment outdated`] },
  items: { group: runs, examples: ['celeriac items latest train --state failed'] },
  logs: {
    group: runs,
    examples: [`celeriac logs ${exampleRun} gbdt -f`, `celeriac logs ${exampleRun} gbdt --attempt 1 --json`],
  },
  explain: {
    group: runs,
    examples: [`celeriac explain ${exampleRun}`, `celeriac explain ${exampleRun} gbdt --json`],
  },
  backfill: {
    group: runs,
    examples: [
      'celeriac backfill sales --from 2026-01-01 --to 2026-01-31 --plan',
      'celeriac backfill sales --from 2026-01-01 --to 2026-01-31 --max-active 1 --reprocess failed',
    ],
  },
  schedules: { group: runs, examples: ['celeriac schedules list'] },
  'schedules list': { group: runs, examples: ['celeriac schedules list -n 200'] },
  'schedules show': { group: runs, examples: ['celeriac schedules show nightly'] },
  'schedules add': {
    group: runs,
    examples: [
      "celeriac schedules add nightly --dag credit-default --cron '0 2 * * *' --timezone Europe/Berlin --overlap skip",
      "celeriac schedules add report --task reports.mail --args '[7]' --every 1h --queue reports",
    ],
  },
  'schedules remove': { group: runs, examples: ['celeriac schedules remove nightly'] },
  'schedules enable': { group: runs, examples: ['celeriac schedules enable nightly'] },
  'schedules disable': { group: runs, examples: ['celeriac schedules disable nightly'] },
  'schedules dismiss': { group: runs, examples: ['celeriac schedules dismiss nightly'] },
  'schedules release': { group: runs, examples: ['celeriac schedules release nightly'] },
  'schedules trigger': { group: runs, examples: ['celeriac schedules trigger nightly --json'] },
  'schedules firings': { group: runs, examples: ['celeriac schedules firings nightly -n 10'] },
  datasets: { group: data, examples: ['celeriac datasets list'] },
  'datasets add': {
    group: data,
    examples: ['celeriac datasets add credit.csv --id 40 --rename default.payment.next.month:next_month'],
  },
  'datasets list': { group: data, examples: ['celeriac datasets list -n 5'] },
  'datasets readers': { group: data, examples: ['celeriac datasets readers 40'] },
  'datasets show': { group: data, examples: ['celeriac datasets show 40'] },
  'datasets rows': {
    group: data,
    examples: ['celeriac datasets rows 40 --where AGE=30 --sort LIMIT_BAL:desc'],
  },
  'datasets chart': { group: data, examples: ['celeriac datasets chart 40 --x AGE'] },
  'datasets download': { group: data, examples: ['celeriac datasets download 40 --format xlsx'] },
  'datasets remove': { group: data, examples: ['celeriac datasets remove 40'] },
  'datasets provide': {
    group: data,
    examples: ['celeriac datasets provide credit-default --file UCI_Credit_Card.csv'],
  },
  'datasets generate': {
    group: data,
    examples: ['celeriac datasets generate credit-default --rows 1000 -o credit.csv'],
  },
  algorithms: { group: data, examples: ['celeriac algorithms', 'celeriac algorithms gbdt'] },
  models: { group: data, examples: ['celeriac models --name breast-cancer-gbdt'] },
  'models list': { group: data, examples: ['celeriac models list --name breast-cancer-gbdt'] },
  'models register': {
    group: data,
    examples: [
      'celeriac models register churn churn.skops --sample rows.csv --expect score',
      'celeriac models register churn mlflow-model/ --alias champion',
    ],
  },
  'models show': {
    group: data,
    examples: ['celeriac models show credit', 'celeriac models show credit --alias champion --json'],
  },
  'models promote': {
    group: data,
    examples: ['celeriac models promote credit', 'celeriac models promote credit --version 3'],
  },
  'models rollback': { group: data, examples: ['celeriac models rollback credit'] },
  'models alias': { group: data, examples: ['celeriac models alias set credit blue 2'] },
  'models alias set': { group: data, examples: ['celeriac models alias set credit candidate 3'] },
  'models alias remove': { group: data, examples: ['celeriac models alias remove credit blue'] },
  'models traffic': {
    group: data,
    examples: [
      'celeriac models traffic credit',
      'celeriac models traffic credit --canary candidate:10 --shadow 3:100',
      'celeriac models traffic credit --none',
    ],
  },
  'models archive': { group: data, examples: ['celeriac models archive credit 1'] },
  'models restore': { group: data, examples: ['celeriac models restore credit 1'] },
  'models delete': { group: data, examples: ['celeriac models delete credit 1'] },
  'models download': {
    group: data,
    examples: ['celeriac models download credit --alias champion -o credit.tar.gz'],
  },
  'models changes': { group: data, examples: ['celeriac models changes credit -n 10'] },
  'models drift': {
    group: data,
    examples: ['celeriac models drift credit', 'celeriac models drift credit --version 3'],
  },
  predict: {
    group: data,
    examples: [
      `celeriac predict breast-cancer-gbdt --row '{"mean_radius": 11.42, "mean_texture": 20.38}'`,
      'celeriac predict breast-cancer-gbdt --version 3 --row - --json < rows.json',
    ],
  },
  train: {
    group: data,
    examples: [
      'celeriac train --algorithm gbdt --dataset 569 --target diagnosis --split 0.2 --watch',
      'celeriac train --algorithm kmeans --dataset 4 -p n_clusters=3 --deploy iris --alias champion',
    ],
  },
  'batch-predict': {
    group: data,
    examples: [
      'celeriac batch-predict breast-cancer-gbdt --dataset 570 --keep patient --format csv -o scored.csv',
    ],
  },
  task: { group: runs, examples: ['celeriac task list --state failed', `celeriac task show ${exampleRun}`] },
  'task list': { group: runs, examples: ['celeriac task list --name shop.charge --state failed --since 2h'] },
  'task stats': { group: runs, examples: ['celeriac task stats --since 7d'] },
  'task retry': {
    group: runs,
    examples: [
      `celeriac task retry ${exampleRun} --args '[2, 3]'`,
      'celeriac task retry --error timeout --since 1h',
    ],
  },
  'task revoke': {
    group: runs,
    examples: [`celeriac task revoke ${exampleRun} --terminate`, 'celeriac task revoke --queue mail --yes'],
  },
  'task show': { group: runs, examples: [`celeriac task show ${exampleRun} --json`] },
  'task watch': { group: runs, examples: [`celeriac task watch ${exampleRun}`] },
  'task cancel': { group: runs, examples: [`celeriac task cancel ${exampleRun}`] },
  'task logs': { group: runs, examples: [`celeriac task logs ${exampleRun} -f --stage train`] },
  workers: { group: fleet, examples: ['celeriac workers'] },
  queues: { group: fleet, examples: ['celeriac queues --json'] },
  acknowledge: {
    group: fleet,
    examples: [
      "celeriac acknowledge 5d1c09e47ab2 --note 'the warehouse is being moved'",
      'celeriac acknowledge 5d1c09e47ab2 --undo',
    ],
  },
  attention: { group: fleet, examples: ['celeriac attention', 'celeriac attention --days 1 --check'] },
  connections: { group: fleet, examples: ['celeriac connections list'] },
  'connections list': { group: fleet, examples: ['celeriac connections list --json'] },
  'connections check': {
    group: fleet,
    examples: ['celeriac connections check', 'celeriac connections check shop --timeout 30'],
  },
  backup: { group: services, examples: ['celeriac backup /backups/monday'] },
  restore: {
    group: services,
    examples: ['celeriac restore /backups/monday', 'celeriac restore /backups/monday --revoke-tokens'],
  },
  'revoke-tokens': { group: services, examples: ['celeriac revoke-tokens --yes'] },
  store: { group: services, examples: ['celeriac store copy .celeriac/artifacts s3://my-bucket/celeriac'] },
  'store copy': {
    group: services,
    examples: ['celeriac store copy .celeriac/artifacts s3://my-bucket/celeriac'],
  },
  pools: { group: services, examples: ['celeriac pools list'] },
  'pools list': { group: services, examples: ['celeriac pools list --json'] },
  'pools set': {
    group: services,
    examples: [
      'celeriac pools set production --weight 3 --min-share 2',
      'celeriac pools set warehouse --max-running 4',
    ],
  },
  'pools remove': { group: services, examples: ['celeriac pools remove warehouse'] },
  'pools import': { group: services, examples: ['celeriac pools import fairscheduler.xml'] },
  retention: { group: services, examples: ['celeriac retention --dry-run', 'celeriac retention --json'] },
  notifications: { group: runs, examples: ['celeriac notifications list'] },
  'notifications list': {
    group: runs,
    examples: ['celeriac notifications list --state failed', 'celeriac notifications list --run latest'],
  },
  'notifications targets': { group: runs, examples: ['celeriac notifications targets'] },
  'notifications test': { group: runs, examples: ['celeriac notifications test on-call'] },
  'notifications resend': {
    group: runs,
    examples: ['celeriac notifications resend 7c0e5a52-3b1f-4d0c-9a67-2f4be1d0c8a3'],
  },
  ...accountHelp,
  inspect: {
    group: tasks,
    examples: [
      'celeriac inspect ping',
      'celeriac inspect active -d celery@host1,celery@host2 --timeout 5',
      `celeriac inspect query_task ${exampleRun} --json`,
    ],
  },
  control: {
    group: tasks,
    examples: [
      `celeriac control revoke ${exampleRun} --terminate`,
      "celeriac control rate_limit tasks.add 10/m --pattern 'celery@host*'",
      'celeriac control shutdown -d celery@host1',
    ],
  },
  events: { group: tasks, examples: ['celeriac events --enable', 'celeriac events --json --limit 100'] },
  call: {
    group: tasks,
    examples: [
      "celeriac call tasks.add '[2, 3]' --wait",
      `celeriac call shop.pay --kwargs '{"to": "ann"}' --countdown 60 -Q payments`,
    ],
  },
  purge: { group: tasks, examples: ['celeriac purge celery --force'] },
  queue: { group: tasks, examples: ['celeriac queue counts celery'] },
  'queue counts': { group: tasks, examples: ['celeriac queue counts celery'] },
  'queue pause': { group: tasks, examples: ['celeriac queue pause celery'] },
  'queue resume': { group: tasks, examples: ['celeriac queue resume celery'] },
  'queue remove': { group: tasks, examples: ['celeriac queue remove celery album-7'] },
  replicate: { group: tasks, examples: ['celeriac replicate celery'] },
  parked: { group: tasks, examples: ['celeriac parked list'] },
  'parked list': { group: tasks, examples: ['celeriac parked list', 'celeriac parked list --json'] },
  'parked replay': {
    group: tasks,
    examples: [
      'celeriac parked replay --all --reason unknown_version',
      'celeriac parked replay --id 4f9c1f6c6a2f83d1 --json',
    ],
  },
}
