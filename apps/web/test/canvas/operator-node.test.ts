import { QueryClient, QueryClientProvider } from '@tanstack/react-query'
import { ReactFlowProvider } from '@xyflow/react'
import { createElement } from 'react'
import { renderToString } from 'react-dom/server'
import { expect, test, vi } from 'vitest'

// The preferences read the browser's language when they are imported.
vi.stubGlobal('navigator', { language: 'en', userAgent: '' })
const { OperatorNode } = await import('../../src/graph/operator-node.tsx').finally(vi.unstubAllGlobals)

test.each([
  ['column', 0],
  ['dataset-id', 1],
])('a node with a %s parameter creates %i queries', (format, count) => {
  const client = new QueryClient()
  const manifest = { algo_name: 'custom', params: { properties: { source: { format } } } }
  const operator = { id: 'one', category: 'unknown', inputs: [], outputs: [], manifest }
  const node = createElement(OperatorNode, { data: { operator } })
  renderToString(createElement(QueryClientProvider, { client }, createElement(ReactFlowProvider, {}, node)))
  expect(client.getQueryCache().getAll()).toHaveLength(count)
})
