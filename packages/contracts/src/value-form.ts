import type { ValueForm } from '@celeriac/core'
import { z } from 'zod'

/** Readers ignore a form that does not fit its value, so only the outer kind is checked. */
export const valueFormSchema = z
  .union([z.string(), z.record(z.string(), z.unknown())])
  .nullable() as z.ZodType<ValueForm, ValueForm>

/** An optional field with the form of another. */
export const formField = (of: string) =>
  valueFormSchema
    .exactOptional()
    .describe(`The form of ${of}: which numbers are floats or long integers, and the order of keys.`)
