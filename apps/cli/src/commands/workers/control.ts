import type { RequestOptions, Verdict } from '@celeriac/tasks'
import { Argument } from 'commander'
import { printJson, type AddCommands } from '../../cli.ts'
import { defineCommand, exampleId } from '../../define-command.ts'
import { renderTable } from '../../output/table.ts'
import {
  controlCallOf,
  controlNames,
  controlUsage,
  type ControlCall,
  type ControlName,
  type TerminateFlags,
} from '../../tasks/control-arguments.ts'
import { plainJson, shownJson } from '../../tasks/plain-json.ts'
import { nobodyAnswered, requestOptions, withTarget, type TargetFlags } from '../../tasks/target-options.ts'
import { withTaskApp } from '../../tasks/task-app.ts'

type Told = readonly (readonly [node: string, verdict: Verdict])[]

export const controlCommand: AddCommands = (program, cli) => {
  const { io } = cli
  withTarget(defineCommand(program, 'control', { group: 'Tasks', json: 'control' }))
    .description(
      'send a control command to workers, including Python Celery workers; exit code 1 if one refuses, 69 if none replies',
    )
    .addArgument(new Argument('<command>', 'control command to send').choices(controlNames))
    .argument('[args...]', 'arguments of the command, as listed below')
    .option('--terminate', 'with revoke: also terminate running tasks')
    .option('--signal <name>', 'with --terminate: the signal to send', 'SIGTERM')
    .addHelpText('after', `\nCommands:\n${controlUsage()}`)
    .examples(
      `celeriac control revoke ${exampleId} --terminate`,
      "celeriac control rate_limit tasks.add 10/m --pattern 'celery@host*'",
      'celeriac control shutdown -d celery@host1',
    )
    .action(async (name: ControlName, args: readonly string[], flags: TargetFlags & TerminateFlags) => {
      const call = controlCallOf(name, args, flags)
      const told = await perform(call, flags, requestOptions(flags, cli.signal()))
      if (call.isAnswered && told.length === 0) throw nobodyAnswered(flags.timeout)
      if (told.some(([, { error }]) => error !== null)) cli.end('runFailed')
      if (flags.json === true) printJson(io, { replies: plainJson(Object.fromEntries(told)) })
      else if (!call.isAnswered) io.out(`${name} was sent`)
      else
        io.out(
          renderTable(
            [
              { title: 'worker', value: ([node]) => node, shrinksTo: 10 },
              {
                title: 'answer',
                value: ([, { ok, error }]) => (error === null ? `✓ ${shownJson(ok)}` : `✗ ${error}`),
                paint: (text, [, { error }]) => io.paint(error === null ? 'green' : 'red', text),
                shrinksTo: 20,
              },
            ],
            told,
            io,
          ),
        )
    })
}

const perform = (call: ControlCall, flags: TargetFlags, request: RequestOptions): Promise<Told> =>
  withTaskApp({ ...flags }, async (app) => {
    const options = { ...request, reply: call.isAnswered }
    const replies = await app.control.command(call.method, call.arguments, options)
    return [...replies].toSorted(([a], [b]) => (a < b ? -1 : 1))
  })
