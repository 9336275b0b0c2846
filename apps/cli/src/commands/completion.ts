import { Argument, type Command, type Option } from 'commander'
import { printResult, type AddCommands } from '../cli.ts'
import { defineCommand } from '../define-command.ts'

const shells = ['bash', 'zsh', 'fish'] as const
type Shell = (typeof shells)[number]

/** Prints what a shell needs to complete command lines. Everything is in it, so the key answers without a start of Node. */
export const completionCommand: AddCommands = (program, { io }) => {
  defineCommand(program, 'completion', { group: 'Maintenance', json: 'completion' })
    .description(
      'print a shell completion script; in ~/.bashrc or ~/.zshrc: eval "$(celeriac completion bash)"',
    )
    .examples(
      'celeriac completion bash',
      'celeriac completion fish > ~/.config/fish/completions/celeriac.fish',
    )
    .addArgument(new Argument('<shell>', 'the shell').choices([...shells]))
    .action((shell: Shell, flags: { readonly json?: boolean }) => {
      const script = scripts[shell](program)
      printResult(io, flags, { shell, script }, () => script)
    })
}

/** What may follow on a command: its own commands and options, and the values of options that take one of a few. */
interface Place {
  /** `celeriac models alias`. */
  readonly path: string
  readonly words: readonly string[]
  readonly choices: readonly (readonly [flag: string, values: readonly string[]])[]
}

function placesOf(command: Command, path = command.name()): Place[] {
  const options = command.createHelp().visibleOptions(command)
  const flags = options.flatMap(({ long }) => (long === undefined || long === null ? [] : [long]))
  const place = {
    path,
    words: [...command.commands.map((child) => child.name()), ...flags],
    choices: options.flatMap((option) => choicesOf(option)),
  }
  return [place, ...command.commands.flatMap((child) => placesOf(child, `${path} ${child.name()}`))]
}

const choicesOf = ({ argChoices, long, short }: Option): [string, string[]][] =>
  argChoices === undefined ? [] : [long, short].flatMap((flag) => (flag ? [[flag, argChoices]] : []))

const bashScript = (
  program: Command,
): string => `# Completion of celeriac for bash: eval "$(celeriac completion bash)"
_celeriac_words() {
  case "$1" in
${placesOf(program)
  .map(({ path, words }) => `    '${path}') echo '${words.join(' ')}' ;;`)
  .join('\n')}
  esac
}
_celeriac_values() {
  case "$1" in
${placesOf(program)
  .flatMap(({ path, choices }) =>
    choices.map(([flag, values]) => `    '${path} ${flag}') echo '${values.join(' ')}' ;;`),
  )
  .join('\n')}
  esac
}
_celeriac() {
  local path=celeriac word values i
  for ((i = 1; i < COMP_CWORD; i++)); do
    word="\${COMP_WORDS[i]}"
    case "$word" in -*) continue ;; esac
    case " $(_celeriac_words "$path") " in *" $word "*) path="$path $word" ;; esac
  done
  values="$(_celeriac_values "$path \${COMP_WORDS[COMP_CWORD - 1]}")"
  COMPREPLY=($(compgen -W "\${values:-$(_celeriac_words "$path")}" -- "\${COMP_WORDS[COMP_CWORD]}"))
}
complete -o default -F _celeriac celeriac`

const zshScript = (program: Command): string =>
  `autoload -U +X compinit && compinit\nautoload -U +X bashcompinit && bashcompinit\n${bashScript(
    program,
  ).replace(/^.*\n/, '# Completion of celeriac for zsh: eval "$(celeriac completion zsh)"\n')}`

const fishScript = (
  program: Command,
): string => `# Completion of celeriac for fish: celeriac completion fish | source
function __celeriac_words
  switch "$argv[1]"
${placesOf(program)
  .flatMap(({ path, words, choices }) => [
    [path, words] as const,
    ...choices.map(([flag, values]) => [`${path} ${flag}`, values] as const),
  ])
  .map(([path, words]) => `    case '${path}'\n      printf '%s\\n' ${words.join(' ')}`)
  .join('\n')}
  end
end
function __celeriac_complete
  set -l path celeriac
  set -l typed (commandline -opc)
  for word in $typed[2..-1]
    string match -q -- '-*' $word; and continue
    contains -- $word (__celeriac_words $path); and set path "$path $word"
  end
  set -l values (__celeriac_words "$path $typed[-1]")
  if test (count $values) -gt 0; and string match -q -- '-*' $typed[-1]
    printf '%s\\n' $values
  else
    __celeriac_words $path
  end
end
complete -c celeriac -a '(__celeriac_complete)'`

const scripts: Readonly<Record<Shell, (program: Command) => string>> = {
  bash: bashScript,
  zsh: zshScript,
  fish: fishScript,
}
