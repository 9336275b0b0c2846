import { expect, test } from 'vitest'
import { flattenMarker } from '../src/commit-marker.ts'

test('a flattened marker loses its own folder and files, and keeps every other byte', () => {
  const kept = String.raw`"result": {"folder": "x", "files": [1.0, 9007199254740993]}, "task": "\"},\\"`
  expect(flattenMarker(`{"folder": "a",${kept}, "files": {"0/a": {"text": "{,"}}}\n`)).toBe(`{${kept}}`)
  expect(flattenMarker('{}')).toBe('{}')
})
