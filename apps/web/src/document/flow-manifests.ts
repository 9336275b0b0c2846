/** Describes `wait`, `run`, `command` and `http` as algorithms, so that the palette, ports and forms treat them alike. */
import type { JsonObject } from '@celeriac/core'
import type { AlgorithmManifest, ParamSpec } from '@celeriac/dag'
import type { FlowKind } from './flow-operators.ts'

type Titles = readonly [english: string, chinese: string]

const field = ([title, chinese]: Titles, description: string, more: JsonObject = {}): ParamSpec => ({
  type: 'string',
  title,
  'x-cn-title': chinese,
  description,
  ...more,
})

const durationField = (titles: Titles, description: string, more: JsonObject = {}): ParamSpec =>
  field(titles, `${description} Seconds, or 10s, 5m, 1h30m, 2d.`, { type: ['number', 'string'], ...more })

function engineManifest(
  name: string,
  [english, chinese]: Titles,
  [description, chineseDescription]: Titles,
  properties: Readonly<Record<string, ParamSpec>>,
  required: readonly string[],
  palette: AlgorithmManifest['palette'] = {},
): AlgorithmManifest {
  return {
    manifest_version: 1,
    algo_name: name,
    en_name: english,
    cn_name: chinese,
    description,
    cn_description: chineseDescription,
    category: 'deploy',
    cn_category: '流程',
    executor: 'local',
    deterministic: false,
    hidden: false,
    palette,
    inputs: [],
    outputs: [],
    params: { type: 'object', properties, required },
  }
}

const tableOutputs: AlgorithmManifest['outputs'] = [
  { index: 0, name: 'table', cn_name: '输出表', type: 'Table' },
]

const engineManifests: Partial<Readonly<Record<FlowKind, AlgorithmManifest>>> = {
  duration: engineManifest(
    'wait',
    ['Wait for a duration', '等待一段时间'],
    ['Pauses without using a worker.', '暂停一段时间，不占用工作进程。'],
    { for: durationField(['Duration', '时长'], 'How long to wait.') },
    ['for'],
    { icon: 'Hourglass', words: ['sleep', 'delay', 'pause', '延迟', '暂停'] },
  ),
  time: engineManifest(
    'wait_until',
    ['Wait until a time', '等待到指定时间'],
    ['Pauses until a date and time, without using a worker.', '暂停到指定的日期和时间，不占用工作进程。'],
    {
      until: field(['Until', '等待至'], 'A date and time, such as ${{ run.due_date }} 06:00.'),
      timezone: field(['Time zone', '时区'], 'The zone of a time that has no offset.'),
      for: durationField(['Then wait for', '之后再等待'], 'Added to the time.'),
    },
    ['until'],
    { icon: 'AlarmClock' },
  ),
  approval: engineManifest(
    'approval',
    ['Wait for approval', '等待审批'],
    ['Waits until a person approves or rejects. Gives the values by and comment.', '等待有人批准或拒绝。'],
    {
      message: field(['Question', '问题'], 'Shown to the people who decide.'),
      role: field(['Lowest role', '最低角色'], 'The lowest role that may decide.', {
        enum: ['editor', 'admin'],
        default: 'editor',
      }),
      notify: field(['Notify', '通知'], 'The notification targets that receive the question.', {
        type: 'array',
      }),
    },
    [],
    { icon: 'UserCheck', words: ['approve', 'review', 'human', '审核', '人工'] },
  ),
  run: {
    ...engineManifest(
      'run',
      ['Run a DAG', '运行 DAG'],
      ['Starts a run of another DAG and waits for it to end.', '启动另一个 DAG 的运行并等待其结束。'],
      {
        dag: field(['DAG', 'DAG'], 'The name of the DAG to run.'),
        parameters: field(['Parameter values', '参数值'], 'Values for the parameters of that DAG.', {
          type: 'object',
        }),
        output: field(
          ['Result from', '结果来源'],
          'The operator of that DAG whose values and first table become the result.',
        ),
      },
      ['dag'],
      { icon: 'CirclePlay', words: ['subdag', 'subworkflow', 'trigger dag', '子流程'] },
    ),
    outputs: tableOutputs,
  },
}

/** The algorithms that the other kinds compile to. */
export const flowAlgorithms: Partial<Readonly<Record<FlowKind, string>>> = {
  file: 'algo_local_wait_file',
  sql: 'algo_local_wait_sql',
  answer: 'algo_local_wait_http',
  command: 'algo_local_command',
  http: 'algo_local_http',
}

const every = durationField(['Check every', '检查间隔'], 'The time between two checks.', { default: '1m' })

/** A wait writes the algorithm's parameter `param` under the name of its kind, and adds `every`. */
function asPoll(manifest: AlgorithmManifest, kind: string, param: string): AlgorithmManifest {
  const { [param]: main, ...others } = manifest.params.properties
  const required = [manifest.params['required'] ?? []].flat().map((name) => (name === param ? kind : name))
  const properties = { ...(main && { [kind]: main }), every, ...others }
  return { ...manifest, params: { ...manifest.params, properties, required } }
}

/** Undefined if the installation lacks the algorithm that this kind compiles to. */
export function flowManifest(
  manifests: ReadonlyMap<string, AlgorithmManifest>,
  kind: FlowKind,
): AlgorithmManifest | undefined {
  const manifest = engineManifests[kind] ?? manifests.get(flowAlgorithms[kind] ?? '')
  if (manifest !== undefined && kind === 'answer') return asPoll(manifest, 'http', 'path')
  if (manifest === undefined || (kind !== 'file' && kind !== 'sql')) return manifest
  return asPoll(manifest, kind, kind === 'file' ? 'path' : 'query')
}

/** With `for_each`, the server gives these kinds and plain tasks one output: a row of values for each item. */
export const withItemTable = (manifest: AlgorithmManifest): AlgorithmManifest => ({
  ...manifest,
  outputs: tableOutputs,
})

/** A plain task has a manifest only for the port that `for_each` gives it. */
export const repeatedTaskManifest = (name: string): AlgorithmManifest =>
  withItemTable(engineManifest('task', [name, name], ['', ''], {}, []))
