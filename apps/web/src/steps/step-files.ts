import type { BundleFiles } from '@celeriac/contracts/http'
import type { JsonObject } from '@celeriac/core'
import { useQuery } from '@tanstack/react-query'
import { requests } from '../api/client.ts'
import { readQuery } from '../api/queries.ts'
import { textIn } from '../document/json.ts'
import { withoutCodeName } from '../text/server-text.ts'

/** Workers use this name for the parameter `code` in errors. */
export const inlineName = '<code>'

export const starterCode = `def run(inputs, params):
    # inputs: a DataFrame for each input port.
    # params: the values of this step.
    table = inputs[0]
    # table["total"] = table["price"] * 2
    return table
`

/** The file that a step starts in. */
export const entryOf = (params: JsonObject): string => textIn(params['file']) ?? inlineName

/** The inline code of a step and the files of its bundle, in the form that `Loaded` takes. */
export function useStepFiles(params: JsonObject) {
  const bundle = textIn(params['bundle'])
  const { data, error, refetch } = useQuery({
    ...readQuery(requests.getBundle(bundle ?? '-')),
    enabled: bundle !== null,
    // A bundle never changes.
    staleTime: Infinity,
  })
  const inline: BundleFiles =
    entryOf(params) === inlineName ? { [inlineName]: textIn(params['code']) ?? '' } : {}
  const stored = bundle === null ? {} : data?.files
  const files: BundleFiles | undefined = stored && { ...inline, ...stored }
  return { data: files, error, refetch }
}

export interface FailedLine {
  readonly path: string
  readonly line: number
  readonly message: string
}

/** A step's error begins with the user's file and line. */
export function findFailedLine(error: { readonly message: string } | null | undefined): FailedLine | null {
  const [, path, line] = /^(<code>|[^\n:]+?\.py), line (\d+)/.exec(error?.message ?? '') ?? []
  return error == null || path === undefined
    ? null
    : { path, line: Number(line), message: withoutCodeName(error.message) }
}
