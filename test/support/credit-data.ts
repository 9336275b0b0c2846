import { dataSet } from '@celeriac/testkit'
import { readFile } from 'node:fs/promises'
import type { ApiClient } from './api-client.ts'

export const allCreditRows = 30_000

/** The header and the first rows of the UCI credit data. */
export async function readCredit(rows: number): Promise<string> {
  const lines = (await readFile(dataSet('UCI_Credit_Card'), 'utf8')).split('\n')
  return `${lines.slice(0, rows + 1).join('\n')}\n`
}

/** Stores the first rows as data set 40, which `creditDocument` reads. */
export async function uploadCredit(api: ApiClient, rows = allCreditRows): Promise<void> {
  const query = 'id=40&name=credit&rename=default.payment.next.month:next_month'
  await api.json('POST', `/api/v1/datasets?${query}`, await readCredit(rows), 'text/csv')
}
