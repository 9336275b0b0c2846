import type { RequestOptions } from '@celeriac/tasks'
import { InvalidArgumentError, Option } from 'commander'
import { CliFault, usageFault } from '../cli-fault.ts'
import { taskClientConfigSchema } from '../broker-config.ts'
import type { CliCommand } from '../define-command.ts'

export interface TargetFlags {
  readonly destination?: readonly string[]
  readonly pattern?: string
  readonly matcher?: 'glob' | 'pcre'
  readonly timeout: number
  readonly limit?: number
  readonly json?: boolean
}

/** Seconds, fractions among them. */
export function secondsOption(text: string): number {
  const value = Number(text)
  if (text.trim() !== '' && Number.isFinite(value) && value > 0) return value
  throw new InvalidArgumentError('expected a number of seconds')
}

export function countOption(text: string): number {
  const value = Number(text)
  if (Number.isInteger(value) && value > 0) return value
  throw new InvalidArgumentError('expected a whole number above 0')
}

const nodeList = (text: string, before: readonly string[] = []): readonly string[] => [
  ...before,
  ...text
    .split(',')
    .map((name) => name.trim())
    .filter((name) => name !== ''),
]

/** Options that say which workers are asked, and how long they have to answer. */
export const withTarget = (command: CliCommand): CliCommand =>
  command
    .settings(taskClientConfigSchema)
    .option('-d, --destination <workers>', 'only these workers: node names, separated by commas', nodeList)
    .option('--pattern <pattern>', 'only workers whose node names match')
    .addOption(new Option('--matcher <kind>', 'pattern syntax').choices(['glob', 'pcre']).default('glob'))
    .option('-t, --timeout <seconds>', 'how long to wait for replies', secondsOption, 1)
    .option('--limit <count>', 'stop after this many replies', countOption)

/** @throws CliFault for options that exclude each other */
export function requestOptions(flags: TargetFlags, signal: AbortSignal): RequestOptions {
  const { destination, pattern, matcher = 'glob', timeout, limit } = flags
  if (destination !== undefined && pattern !== undefined)
    throw usageFault('use either --destination or --pattern, not both')
  return {
    timeout,
    signal,
    ...(destination === undefined ? {} : { destination }),
    ...(pattern === undefined ? {} : { pattern, matcher }),
    ...(limit === undefined ? {} : { limit }),
  }
}

export const nobodyAnswered = (timeout: number): CliFault =>
  new CliFault('unavailable', `no worker answered within ${timeout} s`, {
    hint: 'check that the workers use this broker; busy workers may need a longer --timeout',
  })
