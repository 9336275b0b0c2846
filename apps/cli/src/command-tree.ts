import type { Command } from 'commander'

/** Every command below the program with its name: `datasets add`. */
export function* commandsOf(program: Command, prefix = ''): Generator<readonly [string, Command]> {
  for (const command of program.commands) {
    const name = `${prefix}${command.name()}`
    yield [name, command]
    yield* commandsOf(command, `${name} `)
  }
}
