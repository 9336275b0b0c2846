import {
  exactEntries,
  exactItems,
  joinParts,
  listForm,
  mappingForm,
  needsForm,
  parseExact,
  partOf,
  spellParameters,
  type Exact,
  type JsonObject,
  type JsonValue,
  type ValueForm,
} from '@celeriac/core'
import { fieldProblem, invalidInput } from '@celeriac/runtime/http'

/** Reads the `parameters` of a checked body again from its text, which still has 1.0 and all digits. */
export function withExactParameters<Body extends { readonly parameters?: JsonObject | undefined }>(
  body: Body,
  text: string,
): Body {
  if (body.parameters === undefined) return body
  const { value, form } = parseExact(text)
  const { parameters } = value as { readonly parameters: JsonObject }
  return {
    ...body,
    parameters: spellParameters(parameters, partOf(form, 'parameters'), { isFromClient: true }),
  }
}

/** Does the same for the target of a schedule, which is stored with its form. */
export function withExactTarget<Body extends { readonly target?: object | undefined }>(
  body: Body,
  text: string,
): Body {
  if (body.target === undefined) return body
  const whole = parseExact(text)
  const { target } = whole.value as { readonly target: JsonObject }
  const parts = ['parameters', 'args', 'kwargs']
    .map((name) => ({ name, value: target[name] ?? null, form: partOf(whole.form, 'target', name) }))
    .filter((part) =>
      'form' in target
        ? part.value !== null
        : part.name === 'parameters'
          ? needsForm(part)
          : part.form !== null,
    )
  if (parts.length === 0) return body
  if (hasInfinity(target))
    throw invalidInput('a number in the body would lose digits', [
      fieldProblem('body', 'a number is too large to be represented exactly; write it in quotes'),
    ])
  const values = Object.fromEntries(parts.map(({ name, value }) => [name, value]))
  const form = joinParts(
    parts.map((part) => [
      part.name,
      mergeForms({ value: part.value, form: partOf(target['form'] as ValueForm, part.name) }, part.form),
    ]),
  )
  return { ...body, target: { ...body.target, ...values, form } }
}

/** A client that edits a target as it was shown has one form in a field, and that of its changes in its text. */
function mergeForms({ value, form }: Exact, written: ValueForm): ValueForm {
  if (form == null || typeof value !== 'object' || value === null) return written ?? form ?? null
  if (Array.isArray(value))
    return listForm(
      exactItems({ value, form }).map((item, index) => mergeForms(item, partOf(written, index))),
    )
  return mappingForm(
    exactEntries({ value: value as JsonObject, form }).map(([key, item]) => [
      key,
      mergeForms(item, partOf(written, key)),
    ]),
  )
}

const hasInfinity = (value: JsonValue): boolean =>
  typeof value === 'number'
    ? !Number.isFinite(value)
    : typeof value === 'object' && Object.values(value ?? {}).some(hasInfinity)
