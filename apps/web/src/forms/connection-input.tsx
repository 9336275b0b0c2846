import type { JsonValue } from '@celeriac/core'
import { requests } from '../api/client.ts'
import { useRead } from '../api/queries.ts'
import { TypedInput, type TypedInputProps } from './typed-input.tsx'

interface ConnectionInputProps extends Omit<TypedInputProps<JsonValue>, 'read' | 'suggestions'> {
  /** Default: connections of every kind. */
  readonly kinds?: readonly string[] | undefined
}

/** Suggests the connections of the live workers. Any name can be typed, since its worker may start later. */
export function ConnectionInput({ kinds, ...props }: ConnectionInputProps) {
  const { data } = useRead(requests.listConnections())
  const fitting = data?.items.filter(({ kind }) => kinds?.includes(kind) ?? true)
  return (
    <TypedInput<JsonValue>
      {...props}
      suggestions={[...new Set(fitting?.map(({ name }) => name))]}
      read={(given) => (given === '' ? undefined : given)}
    />
  )
}
