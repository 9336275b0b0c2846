import { platformsSetting } from '@celeriac/executors/platforms'
import {
  httpPortSetting,
  choiceSetting,
  integerSetting,
  isConnectionVariable,
  listSetting,
  optionalSetting,
  pairsSetting,
  secretFileVariables,
  secretVariables,
  serviceSettings,
  setting,
  taskBrokerUrlSetting,
  textSetting,
  type ConfigOf,
} from '@celeriac/runtime'
import { availableParallelism } from 'node:os'
import { connectionsSetting } from './connections/connections-setting.ts'
import { placementSettings } from './placement-settings.ts'
import { plainTaskSettings } from './plain-task-settings.ts'

export type { Connection } from './connections/connection-url.ts'

/** RabbitMQ's `consumer_timeout`, unless its operator changed it. */
const brokerTimeoutS = 1_800

/** Settings of the worker; `docs/reference/configuration.md` lists them (test-synced). */
export const workerConfigSchema = {
  ...serviceSettings,
  brokerUrl: optionalSetting({
    type: taskBrokerUrlSetting(),
    env: 'CELERIAC_TASK_BROKER_URL',
    description:
      "Broker of plain tasks, Redis or RabbitMQ; default: the application's Redis, then --amqp-url, then the application's RabbitMQ.",
  }),
  httpPort: httpPortSetting(8781),
  queues: optionalSetting({
    type: listSetting(),
    env: 'CELERIAC_QUEUES',
    description:
      'Queues that this worker consumes, separated by commas (-Q): executors, by name or queue, and with --import queues of plain tasks; default: local, predict, dc with --platforms, and those of --executor, or with --import the default queue and those of the tasks.',
  }),
  ...plainTaskSettings,
  executor: setting({
    type: pairsSetting(),
    env: 'CELERIAC_EXECUTOR_MODULES',
    default: {},
    description: 'A custom executor as name=module, such as gpu=./gpu-executor.js; repeatable.',
  }),
  platforms: optionalSetting({
    type: platformsSetting(),
    env: 'CELERIAC_PLATFORMS',
    secret: true,
    description:
      'Compute platforms of the executor dc: kind=url, such as ray=http://head:8265, or JSON of the form {"name": {"kind", "url", "token"}}. Kinds: ray, spark, livy, spark-connect.',
  }),
  connections: connectionsSetting,
  concurrency: setting({
    type: integerSetting({ min: 1, max: 1_024 }),
    env: 'CELERIAC_CONCURRENCY',
    default: availableParallelism() * 2,
    description: 'Number of concurrent attempts and Python processes (-c); default: CPUs × 2.',
  }),
  ...placementSettings,
  name: optionalSetting({
    type: textSetting(),
    env: 'CELERIAC_WORKER_NAME',
    description: 'Node name, unique in the fleet; default: `worker-<random>@<host>`.',
  }),
  python: optionalSetting({
    type: textSetting(),
    env: 'CELERIAC_PYTHON',
    description: 'Python interpreter with the scientific stack; default: the project’s environment.',
  }),
  environmentsDir: optionalSetting({
    type: textSetting(),
    env: 'CELERIAC_ENVIRONMENTS_DIR',
    description:
      'Folder for the environments that requirements are installed in; default: `~/.cache/celeriac/environments`.',
  }),
  environmentsMib: setting({
    type: integerSetting({ min: 1, max: 16_777_216 }),
    env: 'CELERIAC_ENVIRONMENTS_MIB',
    default: 10_240,
    description: 'Disk space in MiB for environments; the least recently used ones are deleted beyond it.',
  }),
  taskMemoryMib: optionalSetting({
    type: integerSetting({ min: 64, max: 16_777_216 }),
    env: 'CELERIAC_TASK_MEMORY_MIB',
    description:
      'Resident memory in MiB that an attempt may add, in all its processes; `resources.memory` raises it for one operator; default: no limit.',
  }),
  taskLogMib: setting({
    type: integerSetting({ min: 1, max: 1_048_576 }),
    env: 'CELERIAC_TASK_LOG_MIB',
    default: 64,
    description:
      'Maximum log size per attempt, in MiB of output. A final line notes that the log was truncated.',
  }),
  taskLogLinesPerS: setting({
    type: integerSetting({ min: 1, max: 10_000_000 }),
    env: 'CELERIAC_TASK_LOG_LINES_PER_S',
    default: 5_000,
    description:
      'Sustained log lines per second for an attempt, with bursts of four times as many. A line reports how many were dropped.',
  }),
  startMethod: setting({
    type: choiceSetting(['fork', 'exec']),
    env: 'CELERIAC_START_METHOD',
    default: 'fork',
    description:
      'How Python processes start: `fork` or `exec`. Use `exec` if a library crashes after a fork, as some do on macOS. Each start then takes seconds, and the trials of a search run one at a time.',
  }),
  maxTasksPerChild: setting({
    type: integerSetting({ min: 1, max: 1_000_000 }),
    env: 'CELERIAC_MAX_TASKS_PER_CHILD',
    default: 200,
    description:
      'A Python process is replaced after this many attempts. For plain tasks, use --max-tasks-per-task-child.',
  }),
  maxMemoryPerChildMib: optionalSetting({
    type: integerSetting({ min: 0, max: 16_777_216 }),
    env: 'CELERIAC_MAX_MEMORY_PER_CHILD_MIB',
    description:
      'A Python process is replaced after an attempt that left it with more memory, in MiB; 0 = no limit; default: 1024 on top of what the first attempt of each algorithm left.',
  }),
  predictMemoryMib: setting({
    type: integerSetting({ min: 16, max: 16_777_216 }),
    env: 'CELERIAC_PREDICT_MEMORY_MIB',
    default: 512,
    description:
      'Memory in MiB for loaded models: in the worker’s own process, and again in each of its Python processes for predictions.',
  }),
  predictProcesses: setting({
    type: integerSetting({ min: 1, max: 256 }),
    env: 'CELERIAC_PREDICT_PROCESSES',
    default: 1,
    description:
      'Number of Python processes dedicated to predictions; they start with the first model that is not scored in the worker’s own process.',
  }),
  drainTimeoutS: setting({
    type: integerSetting({ min: 0, max: 604_800 }),
    env: 'CELERIAC_DRAIN_TIMEOUT_S',
    default: 30,
    description: 'Seconds that attempts get to finish on shutdown; unfinished attempts go back to the queue.',
  }),
  handOverAfterS: setting({
    type: integerSetting({ min: 1, max: 86_400 }).refine((seconds) => seconds < brokerTimeoutS, {
      error: `must be below ${brokerTimeoutS}: RabbitMQ requeues unacknowledged messages after that time`,
    }),
    env: 'CELERIAC_HAND_OVER_AFTER',
    default: 600,
    description:
      "Seconds after which a running operator is acknowledged and protected by its worker's heartbeats instead; keep it well below the consumer_timeout of RabbitMQ (1,800).",
  }),
} as const

export type WorkerConfig = ConfigOf<typeof workerConfigSchema>

/** The platform's secrets, and the credentials that its PostgreSQL driver takes from the environment. */
const withheldVariables = [
  ...secretVariables,
  ...secretFileVariables,
  'PGPASSWORD',
  'PGPASSFILE',
  'PGSSLPASSWORD',
]

/** The environment that Python processes inherit: this process's, without the platform's secrets. */
export const inheritedEnvironment = (): Readonly<Record<string, string>> =>
  Object.fromEntries(
    Object.entries(process.env).filter(
      (entry): entry is [string, string] =>
        entry[1] !== undefined && !withheldVariables.includes(entry[0]) && !isConnectionVariable(entry[0]),
    ),
  )
