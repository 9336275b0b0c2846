import type { JsonValue } from '@celeriac/core'
import { requests } from '../api/client.ts'
import { useRead } from '../api/queries.ts'
import { TypedInput, type TypedInputProps } from './typed-input.tsx'

/** Suggests the connections of the live workers. Any name can be typed, since its worker may start later. */
export function ConnectionInput(props: Omit<TypedInputProps<JsonValue>, 'read' | 'suggestions'>) {
  const { data } = useRead(requests.listConnections())
  return (
    <TypedInput<JsonValue>
      {...props}
      suggestions={[...new Set(data?.items.map(({ name }) => name))]}
      read={(given) => (given === '' ? undefined : given)}
    />
  )
}
