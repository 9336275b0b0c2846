import {
  acknowledgeBodySchema,
  attentionItemSchema,
  attentionQuerySchema,
  attentionSchema,
  textSchema,
  type AttentionItem,
} from '@celeriac/contracts'
import type { JsonObject } from '@celeriac/core'
import { jsonBody } from '@celeriac/runtime/http'
import {
  acknowledgeItem,
  readAttention,
  undoAcknowledgement,
  type AttentionDeps,
  identifyOwned,
} from '@celeriac/workflows'
import { z } from 'zod'
import { known } from '../accounts/routes/auth.ts'
import { nameOf } from '../http/caller.ts'
import { defineRoute, ok, type Route } from '../http/route.ts'

const itemParams = z.object({ id: textSchema(100).describe('The `id` of an item of the attention list.') })

function describeItem(answer: object): JsonObject {
  const { id = null, kind, count, acknowledgement } = answer as AttentionItem
  return { id, kind, count, ...(acknowledgement && { note: acknowledgement.note }) }
}

export const attentionRoutes: readonly Route<AttentionDeps>[] = [
  defineRoute('GET /api/v1/attention', {
    operationId: 'getAttention',
    reads: 'filtered',
    summary: 'Lists what needs a person, grouped by cause. Sources that cannot be read are named.',
    access: 'viewer',
    showsOwner: (item) => {
      const { kind, name } = identifyOwned(item as AttentionItem) ?? {}
      return [kind, name]
    },
    query: attentionQuerySchema,
    answers: { 200: { description: 'The causes', schema: attentionSchema } },
    examples: {
      Attention: {
        items: [{ kind: 'paused_pool', subject: 'production', count: 40, since: '2026-01-05T09:30:00.000Z' }],
        unknown: [{ source: 'queues', message: 'the task broker is unreachable' }],
        cut: [],
        at: '2026-01-05T10:00:00.000Z',
      },
    },
    handle: async ({ query }, deps) => ({
      status: 200,
      body: await readAttention(query.days, deps, query.acknowledged),
    }),
  }),
  defineRoute('PUT /api/v1/attention/{id}/acknowledgement', {
    operationId: 'acknowledgeItem',
    reads: 'filtered',
    summary: 'Takes an item off the attention list. Failures that came after you read its id stay listed.',
    access: 'editor',
    ownership: 'in_handler',
    audit: {
      action: 'attention.acknowledge',
      text: 'an item of the attention list was acknowledged',
      target: (_params, { subject, kind }) => subject ?? kind,
      details: describeItem,
    },
    params: itemParams,
    body: jsonBody(acknowledgeBodySchema, { optional: true }),
    answers: { 200: { description: 'The acknowledged item', schema: attentionItemSchema } },
    errors: ['NOT_FOUND_ATTENTION_ITEM'],
    examples: {
      AcknowledgeBody: { note: 'The warehouse is being moved.' },
      AttentionItem: {
        id: '5d1c09e47ab2',
        kind: 'paused_pool',
        subject: 'production',
        count: 40,
        since: '2026-01-05T09:30:00.000Z',
        acknowledgement: {
          by: 'on-call',
          at: '2026-01-05T10:00:00.000Z',
          note: 'The warehouse is being moved.',
        },
      },
    },
    handle: ({ params: { id }, body: { days = 7, note = null }, caller }, deps) =>
      ok(acknowledgeItem({ id, days, note, by: nameOf(known(caller)) }, deps)),
  }),
  defineRoute('DELETE /api/v1/attention/{id}/acknowledgement', {
    operationId: 'undoAcknowledgement',
    reads: 'filtered',
    summary: 'Puts an acknowledged item back on the attention list.',
    access: 'editor',
    ownership: 'in_handler',
    audit: {
      action: 'attention.undo',
      text: 'an acknowledgement was undone',
      target: (_params, { subject, kind }) => subject ?? kind,
      details: describeItem,
    },
    params: itemParams,
    answers: { 200: { description: 'The item', schema: attentionItemSchema } },
    errors: ['NOT_FOUND_ATTENTION_ITEM'],
    handle: ({ params }, deps) => ok(undoAcknowledgement(params.id, deps)),
  }),
]
