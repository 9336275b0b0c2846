import { dagOriginSchema, replacedVersionField } from '@celeriac/contracts'
import type { DagAuthorship, DagOrigin, JsonObject } from '@celeriac/core'
import { scheduleChanged } from '@celeriac/workflows'
import type { IncomingHttpHeaders } from 'node:http'
import { z } from 'zod'
import { nameOf, type Caller } from '../http/caller.ts'
import type { HeaderSpec } from '../http/route.ts'

const headerName = 'x-celeriac-origin'

/** It is a header because older servers refuse a query field that they do not know. */
export const originHeader: HeaderSpec = {
  [headerName]: {
    description:
      'Where the document comes from: a `DagOrigin` as percent-encoded JSON. Other values are ignored.',
    schema: z.string(),
  },
}

export const readAuthorship = (caller: Caller | null, headers: IncomingHttpHeaders): DagAuthorship => ({
  author: nameOf(caller),
  origin: readOrigin(headers[headerName]) ?? {
    kind: headers['x-celeriac-console'] === undefined ? 'api' : 'console',
  },
})

/** An odd file name is no reason to refuse a document. */
function readOrigin(header: string | string[] | undefined): DagOrigin | null {
  if (typeof header !== 'string') return null
  try {
    return dagOriginSchema.parse(JSON.parse(decodeURIComponent(header)))
  } catch {
    return null
  }
}

/** The details of a publication for the audit log, from the answer to a registration, a submission or an apply. */
export function describePublication(answer: Readonly<Record<string, unknown>>): JsonObject {
  const replaced = replacedVersionField.parse(answer['replaced'])
  return {
    ...(typeof answer['dag_name'] === 'string' && { dag: answer['dag_name'] }),
    version: Number(answer['dag_version'] ?? answer['version']),
    ...(replaced && { replaced_version: replaced.version }),
    ...scheduleChanged(answer),
  }
}
