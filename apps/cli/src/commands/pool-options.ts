import { InvalidArgumentError, Option } from 'commander'

function seconds(text: string): number {
  if (/^-?\d+$/.test(text)) return Number(text)
  throw new InvalidArgumentError('expected a whole number of seconds')
}

export const poolOption = (): Option =>
  new Option('--pool <name>', 'scheduling pool (default: from the document)')

export const priorityOption = (): Option =>
  new Option(
    '--priority <seconds>',
    'head start in its pool, in seconds (default: from the document)',
  ).argParser(seconds)
