import type { HoldReason } from '@celeriac/core'
import type { Operation, Statement } from '../../database.ts'
import { storableJson, storableText } from '../../storable-json.ts'

const plan: Statement = {
  name: 'plan_deployment',
  text: `
    select find_hold_reason($1, $2, coalesce(
        (select r from runs r where r.id = $3),
        jsonb_populate_record(null::runs, $4::jsonb || jsonb_build_object('created_at', now()))
      )) as held,
      exists (select from model_aliases where name = $1 and alias = 'champion') as "hasChampion"`,
}

export const planDeployment: Operation<'planDeployment'> = async (database, { run, model, alias }) => {
  const row = {
    dag_id: run.dagId,
    context: run.context,
    selection: run.selection,
    original_id: run.originalId,
    original_trigger: run.trigger,
    is_draft: run.isDraft,
    moves_aliases: run.movesAliases,
  }
  const [found] = await database.call<{ held: HoldReason | null; hasChampion: boolean }>(plan, [
    model && storableText(model),
    alias && storableText(alias),
    run.id,
    storableJson(row),
  ])
  return found ?? { held: null, hasChampion: false }
}
