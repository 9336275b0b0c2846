/** Completes the bodies of task requests from their text, which still has 1.0 and the order of keys. */
import type { GivenArguments, TrainBody } from '@celeriac/contracts'
import {
  findRoundedNumber,
  parseExact,
  partOf,
  stringifyExact,
  type JsonValue,
  type ValueForm,
} from '@celeriac/core'
import { fieldProblem, invalidInput } from '@celeriac/runtime/http'

export function withExactArguments<Body extends GivenArguments>(body: Body, text: string): Body {
  if ((body.args ?? body.kwargs) === undefined) return body
  const { form } = parseExact(text)
  const spell = (name: 'args' | 'kwargs'): string | undefined =>
    body[name] && stringifyExact({ value: body[name] as JsonValue, form: partOf(form, name) })
  return { ...body, args_json: spell('args'), kwargs_json: spell('kwargs') }
}

/** As in a document, the parameters of a trainer take no long integers. */
export function withTrainingForm<Body extends Omit<TrainBody, 'dataset' | 'algorithm'>>(
  body: Body,
  text: string,
): Body & { readonly form: ValueForm } {
  const rounded = findRoundedNumber(text)
  if (rounded === undefined) return { ...body, form: parseExact(text).form ?? null }
  const message = `${rounded.slice(0, 80)} is too large to be represented exactly; use a smaller number, or write it in quotes`
  throw invalidInput('a number in the body would lose digits', [fieldProblem('body', message)])
}
