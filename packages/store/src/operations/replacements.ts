/**
 * The run that has taken over from the failed or cancelled run `r`, whatever its values: the latest later replacement of
 * the same original that leaves no operator out and was not cancelled. The grid, bulk reruns, backfills and the list of
 * failures all use this query, so that they agree. Index: `runs_replacements`.
 */
export const latestReplacement = `
  select n.id, n.state, n.created_at from runs n
  where r.state in ('failed', 'cancelled') and n.covers_original and n.original_id = coalesce(r.original_id, r.id)
    and (n.created_at, n.id) > (r.created_at, r.id) and n.state <> 'cancelled'
  order by n.original_id desc, n.created_at desc, n.id desc limit 1`

/** Whether the runs `r` and `other` agree in all parameters that both have: then the order of merging makes no difference. */
export const haveSameValues = (other: string): string => `
  (${other}.context -> 'parameters') || (r.context -> 'parameters')
    = (r.context -> 'parameters') || (${other}.context -> 'parameters')`
