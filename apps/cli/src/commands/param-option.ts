import { InvalidArgumentError, Option } from 'commander'

type Values = Readonly<Record<string, string>>

export interface ParamFlags {
  readonly param?: Values
}

/** Values stay texts here: the server reads each by the type that the document declares, so 007 can stay 007. */
function collect(pair: string, earlier: Values | undefined): Values {
  const [, name, value = ''] = /^([A-Za-z]\w*)=(.*)$/s.exec(pair) ?? []
  if (name === undefined) throw new InvalidArgumentError('write NAME=VALUE, as in day=2026-01-31')
  if (Object.hasOwn(earlier ?? {}, name)) throw new InvalidArgumentError(`${name} is given twice`)
  return { ...earlier, [name]: value }
}

export const paramOption = (): Option =>
  new Option('-p, --param <name=value>', 'set a parameter of the document; repeatable').argParser(collect)
