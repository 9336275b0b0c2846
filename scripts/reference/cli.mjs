// docs/reference/cli.md: every command, from the commands themselves.
import { anchorOf, fence, link, note, table } from './markdown.mjs'

const silentIo = {
  out() {},
  err() {},
  drained: () => Promise.resolve(),
  paint: (_style, text) => text,
  isTty: false,
  columns: 100,
  rows: 40,
}

const serverFlags = ['--server', '--token', '--team', '--context', '--data-dir']
const globalFlags = ['--json', '--config', ...serverFlags]
const optionHead = ['option', 'environment', 'default', 'meaning']

export async function cliPage({
  buildProgram,
  commandsOf,
  commandHelp,
  defaultText,
  exitCodes,
  jsonOutputs,
}) {
  const program = await buildProgram({
    io: silentIo,
    signal: () => new AbortController().signal,
    end() {},
  })
  // A parent with output of its own is listed too, unless its subcommand `list` does the same.
  const commands = [...commandsOf(program)].filter(
    ([name, command]) =>
      command.commands.length === 0 || (name in jsonOutputs && !(`${name} list` in jsonOutputs)),
  )
  const groups = [...new Set(commands.map(([name]) => commandHelp[name].group))]
  const index = groups.map((group) => {
    const own = commands.filter(([name]) => commandHelp[name].group === group)
    const rows = own.map(([name, command]) => [
      link(`\`celeriac ${name}\``, `#${anchorOf(`celeriac ${name}`)}`),
      command.description(),
    ])
    return `**${group.replace(':', '')}**\n\n${table(['command', ''], rows)}`
  })
  const globalRows = listOptions(new Map(commands).get('runs'), defaultText).filter(([flags]) =>
    globalFlags.includes(flagOf(flags)),
  )
  return `# Command line

${note}
\`celeriac <command> --help\` shows the common options, and \`--help-all\` all of them. Results go to standard output, and everything else to standard error.
Use [\`--json\`](json-output.md) in scripts. A flag takes precedence over the environment, then the \`--config\` file, then the
[default](configuration.md). \`NO_COLOR\` is respected, and live screens appear only on a terminal.

${index.join('\n')}
## Global options

Each command says which of these it takes. The _server options_ are all but \`--json\` and \`--config\`.

${table(optionHead, globalRows)}
## Exit codes

${table(
  ['code', 'meaning'],
  Object.values(exitCodes).map(({ code, meaning }) => [code, meaning]),
)}
${commands
  .map(([name, command]) => commandText(name, command, { commandHelp, defaultText, jsonOutputs, globalRows }))
  .join('\n')}`
}

function commandText(name, command, { commandHelp, defaultText, jsonOutputs, globalRows }) {
  const usage = `celeriac ${name} ${command.usage()}`
  const args = command.registeredArguments.map((argument) => [
    `\`${argument.required ? `<${argument.name()}>` : `[${argument.name()}]`}\``,
    argument.description,
  ])
  const rows = listOptions(command, defaultText)
  const options = rows.filter((row) => !globalRows.some((each) => each.join() === row.join()))
  const flags = rows.filter((row) => !options.includes(row)).map(([each]) => flagOf(each))
  const shapes = Object.keys(jsonOutputs).filter(
    (key) => key === name || key.startsWith(`${name} -`) || key.startsWith(`${name} <`),
  )
  const json = link('`--json`', `json-output.md#${anchorOf(`celeriac ${shapes[0]}`)}`)
  const hasServerFlags = serverFlags.every((flag) => flags.includes(flag))
  const taken = [
    ...flags
      .filter((flag) => !hasServerFlags || !serverFlags.includes(flag))
      .map((flag) => (flag === '--json' && shapes.length > 0 ? json : code(flag))),
    ...(hasServerFlags ? ['the [server options](#global-options)'] : []),
  ]
  return `## celeriac ${name}

${sentence(command.description())}${taken.length === 0 ? '' : ` Takes ${new Intl.ListFormat('en-GB').format(taken)}.`}

${fence('sh', usage)}
${args.length === 0 ? '' : `${table(['argument', 'meaning'], args)}\n`}${options.length === 0 ? '' : `${table(optionHead, options)}\n`}${fence('sh', commandHelp[name].examples.join('\n'))}`
}

const listOptions = (command, defaultText) =>
  command.options
    .filter(({ long }) => long !== '--help-all')
    .map((option) => [
      code(option.flags),
      environmentOf(option),
      defaultOf(option, defaultText),
      meaningOf(option),
    ])

const flagOf = (flags) => /--[\w-]+/.exec(flags)[0]
const sentence = (text) => `${text[0].toUpperCase()}${text.slice(1)}.`
const code = (text) => (text === '' ? '–' : `\`${text}\``)
function environmentOf({ setting, long }) {
  if (setting !== undefined) return code(setting.env)
  return long === '--config' ? code('CELERIAC_CONFIG') : '–'
}

function defaultOf({ setting, defaultValue, mandatory }, defaultText) {
  if (setting === undefined) return mandatory ? 'required' : code(String(defaultValue ?? ''))
  return 'default' in setting ? code(defaultText(setting)) : 'required'
}

function meaningOf(option) {
  const text =
    option.setting === undefined
      ? option.description.replace(/ \(CELERIAC_CONFIG\)$/, '')
      : option.setting.description
  const choices =
    option.argChoices === undefined
      ? ''
      : ` One of ${option.argChoices.map((choice) => `\`${choice}\``).join(', ')}.`
  return choices === '' ? text : `${text.replace(/\.?$/, '.')}${choices}`
}
