import type { ModelAddress } from '@celeriac/serving'
import { z } from 'zod'

const pattern = /^([A-Za-z0-9][A-Za-z0-9._-]{0,99})(?:\/([1-9]\d{0,8})|@([^\s/@]{1,100}))?$/

/** Type of the setting that names a model: `name`, `name/3` or `name@champion`. */
export const modelSetting = (): z.ZodType<string> =>
  z.string().trim().regex(pattern, { error: 'must be name, name/version or name@alias' })

/** Which model a setting of that type means. */
export function parseModelSetting(text: string): ModelAddress {
  const [, name = text, version, alias] = pattern.exec(text.trim()) ?? []
  return modelAddress(name, version === undefined ? undefined : Number(version), alias)
}

/** An address with only the parts that were given. */
export const modelAddress = (name: string, version?: number, alias?: string): ModelAddress => ({
  name,
  ...(version === undefined ? {} : { version }),
  ...(alias === undefined ? {} : { alias }),
})
