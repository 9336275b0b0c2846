import type { TaskCallView } from '@celeriac/contracts/http'
import { useTranslation } from 'react-i18next'
import { TextField } from '../ui/fields.tsx'

/** Arguments stay text all the way to the worker, so that numbers keep their digits. */
export interface ArgumentTexts {
  readonly args: string
  readonly kwargs: string
}

export const toArgumentTexts = (call?: TaskCallView): ArgumentTexts => ({
  args: call?.args_json ?? '',
  kwargs: call?.kwargs_json ?? '',
})

export const toArgumentsBody = ({ args, kwargs }: ArgumentTexts) => ({
  args_json: args.trim() || '[]',
  kwargs_json: kwargs.trim() || '{}',
})

function isJson(text: string, opening: '[' | '{'): boolean {
  try {
    JSON.parse(text)
    return text.startsWith(opening)
  } catch {
    return false
  }
}

export function checkArguments(texts: ArgumentTexts): Readonly<Record<keyof ArgumentTexts, boolean>> {
  const body = toArgumentsBody(texts)
  return { args: isJson(body.args_json, '['), kwargs: isJson(body.kwargs_json, '{') }
}

export interface ArgumentFieldsProps {
  readonly texts: ArgumentTexts
  readonly onChange: (texts: ArgumentTexts) => void
  /** False until the first attempt to send, because text is invalid while it is being typed. */
  readonly showsFaults: boolean
}

export function ArgumentFields({ texts, onChange, showsFaults }: ArgumentFieldsProps) {
  const { t } = useTranslation('tasks')
  const isValid = checkArguments(texts)
  return (['args', 'kwargs'] as const).map((key) => (
    <TextField
      key={key}
      label={t(`arguments.${key}`)}
      placeholder={key === 'args' ? '[1042, "EUR"]' : '{"notify": true}'}
      fault={showsFaults && !isValid[key] ? t(`arguments.${key}Fault`) : null}
      lines={3}
      isMono
      value={texts[key]}
      onChange={(text) => onChange({ ...texts, [key]: text })}
    />
  ))
}
