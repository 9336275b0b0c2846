// `npm run docs:reference`: writes docs/reference from the code's own tables. `renderReference` is also what the test in
// test/docs compares the files with. Run after `npm run build`.
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { apiPages } from './reference/api.mjs'
import { cliPage } from './reference/cli.mjs'
import { jsonOutputPage } from './reference/json-output.mjs'
import { note, table } from './reference/markdown.mjs'

const root = join(import.meta.dirname, '..')

/** @returns {Promise<Record<string, string>>} file name below docs → content */
export async function renderReference() {
  const core = await import('@celeriac/core')
  const contracts = await import('@celeriac/contracts')
  const dag = await import('@celeriac/dag')
  const runtime = await import('@celeriac/runtime')
  const scheduler = await import('@celeriac/scheduler')
  const worker = await import('@celeriac/worker')
  const cli = await import('@celeriac/cli')
  const { buildTopology, historyEventQueue, historyMarkerQueue, historyQueue, queueArguments } =
    await import('@celeriac/broker')
  const fixed = buildTopology()
  const events = historyEventQueue(fixed)
  const withHistory = {
    ...fixed,
    queues: [...fixed.queues, historyQueue(fixed), events, historyMarkerQueue(fixed)],
    bindings: [
      ...fixed.bindings,
      { exchange: fixed.eventExchange, queue: events.name, routingKey: 'task.#' },
    ],
  }
  const api = apiPages(scheduler.openApiDocument(scheduler.routes, cli.cliVersion))
  const algorithms = await runtime.loadAlgorithms([runtime.builtinAlgorithmsDir()])
  const reference = {
    'errors.md': errors(core),
    'warnings.md': warnings(core),
    'document-problems.md': problems(dag),
    'metrics.md': metrics({ Scheduler: scheduler.schedulerMetrics, Worker: worker.workerMetrics }),
    'configuration.md': configuration(runtime, {
      Scheduler: scheduler.schedulerConfigSchema,
      Worker: worker.workerConfigSchema,
      'Command line': cli.clientConfigSchema,
      'Command line: inspect, control, events, call, purge, parked': cli.callConfigSchema,
    }),
    'messages.md': withGeneratedEnd('messages.md', [topology(withHistory, queueArguments), states(core)]),
    'algorithms.md': algorithmPages(algorithms, dag),
    ...api.pages,
    'cli.md': await cliPage(cli),
    'json-output.md': api.linkSchemas('json-output.md', jsonOutputPage(cli, contracts)),
  }
  return Object.fromEntries(Object.entries(reference).map(([file, page]) => [`reference/${file}`, page]))
}

/** Keeps the hand-written start of a reference page, and replaces everything after the marker. */
function withGeneratedEnd(file, sections) {
  const marker =
    '<!-- `npm run docs:reference` writes the rest of this page from the code; a test compares. Do not edit below. -->\n'
  const [start] = readFileSync(join(root, 'docs', 'reference', file), 'utf8').split(`\n${marker}`)
  return [start, marker, ...sections].join('\n')
}

function states(core) {
  const diagram = (transitions) =>
    [
      '```mermaid',
      'stateDiagram-v2',
      ...Object.entries(transitions).flatMap(([from, targets]) => targets.map((to) => `  ${from} --> ${to}`)),
      '```',
    ].join('\n')
  return `## States\n\n### Operator task\n\n${diagram(core.operatorTaskTransitions)}\n
Final: ${core.finalOperatorTaskStates.join(', ')}. Only a rerun leaves a final state. \`packages/core/src/state-machine/states.ts\` documents each state.

${table(
  ['from', 'to'],
  Object.entries(core.operatorTaskTransitions).map(([from, targets]) => [from, targets.join(', ')]),
)}
### Run\n\n${diagram(core.runTransitions)}\n
Final: ${core.finalRunStates.join(', ')}. A run is \`failed\` when any of its operator tasks failed.

${table(
  ['from', 'to'],
  Object.entries(core.runTransitions).map(([from, targets]) => [from, targets.join(', ')]),
)}`
}

function errors({ errorCodes }) {
  const rows = Object.entries(errorCodes).map(([code, { status, retryable, meaning }]) => [
    `\`${code}\``,
    status,
    retryable ? 'yes' : 'no',
    meaning,
  ])
  return `# Error codes\n\n${note}\nHTTP errors are RFC 9457 problem details with one of these codes in \`code\`. Failed attempts have it in \`error.code\`. A retryable call may succeed if you repeat it later.\n\n${table(['code', 'HTTP', 'retryable', 'meaning'], rows)}`
}

function warnings({ warningCodes }) {
  const parts = Object.entries(warningCodes).map(([subject, codes]) => {
    const rows = Object.entries(codes).map(([code, text]) => {
      const [, meaning, advice] = /^(.+?\.) (.+)$/.exec(text) ?? []
      if (advice === undefined) throw new Error(`the warning ${code} needs a second sentence: what to do`)
      return [`\`${code}\``, meaning, advice]
    })
    return `## ${subject}\n\n${table(['code', 'meaning', 'what to do'], rows)}`
  })
  return `# Run warnings\n\n${note}\nA warning is a reason to check an operator's result, and does not fail the run. Each entry in an operator's \`warnings\` has a \`code\`, and a \`message\` with the details. [Custom algorithms](../guide/extending.md) may use codes of their own. Validation reports [problems of DAG documents](document-problems.md) instead.\n\n${parts.join('\n')}`
}

function problems({ problemCodes }) {
  const rows = Object.entries(problemCodes).map(([code, { severity, meaning }]) => [
    `\`${code}\``,
    severity,
    meaning,
  ])
  return `# Problems of DAG documents\n\n${note}\nValidation reports all problems at once, each with its line, column, path and, where possible, a suggestion. An error rejects the document. A warning does not.\n\n${table(['code', 'severity', 'meaning'], rows)}`
}

function metrics(tables) {
  const parts = Object.entries(tables).map(([service, definitions]) => {
    const rows = definitions.map(({ name, type, labels = {}, help, isSparse }) => [
      `\`celeriac_${name}\``,
      type,
      Object.entries(labels)
        .map(([label, values]) => (values === 'open' ? label : `${label}: ${values.join(', ')}`))
        .join('; ') || '–',
      isSparse ? `${help} Its series appear on first use.` : help,
    ])
    return `## ${service}\n\n${table(['metric', 'type', 'labels', 'meaning'], rows)}`
  })
  return `# Metrics

${note}
Schedulers serve \`/metrics\` on the API port, which needs a token except on loopback. Workers use port 8781.
\`celeriac standalone\` serves both sets on the API port. The standard \`process_*\` and \`nodejs_*\` metrics are included.

- If a counter or gauge lists all its label values, every series starts at 0, unless noted. Other series appear on first use. Their labels are
  bounded: route patterns, the catalogue's algorithms, and the topology's executors and queues.
- A metric marked “use max” describes the whole installation, and every scheduler reports it. All others describe one
  process, so sum them.
- Values read from the database or broker (\`dag_runs\`, \`operator_tasks\`, \`queue_*\`) are up to 5 seconds old. If they cannot be
  read, they disappear after a minute. \`workers\` and \`fleet_slots\` are absent while the scheduler is disconnected from the
  broker. A scrape waits at most one second for these values.

${parts.join('\n')}`
}

function configuration({ flagOf, fileKeyOf }, schemas) {
  const parts = Object.entries(schemas).map(([service, schema]) => {
    const rows = Object.entries(schema).map(([name, setting]) => [
      `\`${setting.env}\``,
      `\`${flagOf(name)}\``,
      `\`${fileKeyOf(setting)}\``,
      // The number of CPUs differs between machines.
      !('default' in setting)
        ? 'required'
        : name === 'concurrency'
          ? 'CPUs × 2'
          : setting.default === null
            ? '–'
            : `\`${JSON.stringify(setting.default)}\``,
      setting.description,
    ])
    return `## ${service}\n\n${table(['environment', 'flag', 'file', 'default', 'meaning'], rows)}`
  })
  return `# Configuration\n\n${note}\nA flag takes precedence over the environment, then the JSON file named by \`CELERIAC_CONFIG\` or \`--config\`, then the default. Invalid settings are all reported at once, with exit code 78. Operators read [further variables](../operations/security.md#who-can-run-code), such as \`CELERIAC_READ_ROOTS\`, from the worker's environment.\n\n${parts.join('\n')}`
}

function topology(built, queueArguments) {
  const queues = built.queues.map((queue) => [
    `\`${queue.name}\``,
    queue.type,
    `\`${JSON.stringify(queueArguments(queue))}\``,
  ])
  const exchanges = built.exchanges.map(({ name, type, isDurable }) => [
    `\`${name}\``,
    type,
    isDurable ? 'yes' : 'no',
  ])
  const bindings = built.bindings.map(({ exchange, queue, routingKey }) => [
    `\`${exchange}\``,
    `\`${queue}\``,
    `\`${routingKey}\``,
  ])
  return `## Broker topology\n\nServices declare this topology when they connect. \`CELERIAC_QUEUE_PREFIX\` is prepended to every name. Only schedulers that record the [task history](../guide/task-history.md) declare the two history queues.\n\nClassic queues are declared without a type. They become quorum queues if that is the default of the virtual host, as in a [cluster](../operations/services.md#rabbitmq).\n\n### Queues\n\n${table(['queue', 'type', 'arguments'], queues)}\n### Exchanges\n\n${table(['exchange', 'type', 'durable'], exchanges)}\n### Bindings\n\n${table(['exchange', 'queue', 'routing key'], bindings)}`
}

function algorithmPages(catalog, { canonicalParamName, plainParamName, spellManifest }) {
  const ports = (list) =>
    list
      .map(
        ({ index, name, type, required }) =>
          `${index} ${name}: ${[type].flat().join(' or ')}${required === false ? ' (optional)' : ''}`,
      )
      .join('; ') || '–'
  const fullName = (manifest, key) => {
    const name = canonicalParamName(manifest, key)
    if (name === key) return ''
    return plainParamName(manifest, name) === key ? ` or \`${name}\`` : ` (1 − \`${name}\`)`
  }
  const parts = catalog
    .all()
    .filter(({ hidden }) => hidden !== true)
    .toSorted((a, b) => catalog.plainName(a.algo_name).localeCompare(catalog.plainName(b.algo_name)))
    .map((manifest) => {
      const name = catalog.plainName(manifest.algo_name)
      const params = Object.entries(spellManifest(manifest, name).params.properties)
      const rows = params
        .filter(([, { deprecated }]) => deprecated !== true)
        .map(([key, spec]) => [
          `\`${key}\`${fullName(manifest, key)}`,
          [spec.type ?? (spec.enum ? 'choice' : 'any')].flat().join(' or '),
          'default' in spec ? `\`${JSON.stringify(spec.default)}\`` : '–',
          [spec.title, spec.description].filter(Boolean).join(': '),
        ])
      return `## ${name}\n\n**${manifest.en_name} · ${manifest.cn_name}** (${manifest.category}). ${manifest.description}\n\n- full name: \`${manifest.algo_name}\`\n- inputs: ${ports(manifest.inputs)}\n- outputs: ${ports(manifest.outputs)}\n\n${table(['parameter', 'type', 'default', 'meaning'], rows)}`
    })
  return `# Algorithms\n\n${note}\nThese are the built-in algorithms, from the manifests in \`packages/operators/src/celeriac/algorithms\`. \`celeriac algorithms\` also lists them.\n\n${parts.join('\n')}`
}

if (import.meta.url === pathToFileURL(process.argv[1] ?? '').href)
  for (const [file, content] of Object.entries(await renderReference())) {
    writeFileSync(join(root, 'docs', file), content)
    console.log(`docs/${file}`)
  }
