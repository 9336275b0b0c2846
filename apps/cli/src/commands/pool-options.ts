import { InvalidArgumentError, Option } from 'commander'

function seconds(text: string): number {
  if (/^-?\d+$/.test(text)) return Number(text)
  throw new InvalidArgumentError('a whole number of seconds is expected')
}

export const poolOption = (): Option =>
  new Option('--pool <name>', "scheduling pool (default: the document's own)")

export const priorityOption = (): Option =>
  new Option('--priority <seconds>', "head start in its pool (default: the document's own)").argParser(
    seconds,
  )
