interface Ranked {
  readonly name: string
  readonly score: number
  readonly tie: number
}

/** Names sorted by score and then by tie. It is plain data, so that it can be serialized. */
export interface Ranking {
  readonly sorted: Ranked[]
  readonly byName: Map<string, Ranked>
}

export const createRanking = (): Ranking => ({ sorted: [], byName: new Map() })

/** The index after the last item that does not come later than this one. */
function findEnd(sorted: readonly Ranked[], { score, tie }: Ranked): number {
  let [low, high] = [0, sorted.length]
  while (low < high) {
    const middle = (low + high) >>> 1
    const other = sorted[middle] as Ranked
    if (other.score < score || (other.score === score && other.tie <= tie)) low = middle + 1
    else high = middle
  }
  return low
}

export function unrank(ranking: Ranking | undefined, name: string): void {
  const item = ranking?.byName.get(name)
  if (ranking === undefined || item === undefined) return
  const { sorted, byName } = ranking
  byName.delete(name)
  if (sorted[0] === item) sorted.shift()
  else sorted.splice(sorted.lastIndexOf(item, findEnd(sorted, item) - 1), 1)
}

export function rank(ranking: Ranking, name: string, score: number, tie = 0): void {
  unrank(ranking, name)
  const item = { name, score, tie }
  ranking.byName.set(name, item)
  ranking.sorted.splice(findEnd(ranking.sorted, item), 0, item)
}

/** Ranks a name in one of several rankings, which exist only while they have names. */
export function rankIn(
  rankings: Map<string, Ranking>,
  key: string,
  name: string,
  score: number,
  tie: number,
): void {
  const ranking = rankings.get(key) ?? createRanking()
  rankings.set(key, ranking)
  rank(ranking, name, score, tie)
}

export function unrankIn(rankings: Map<string, Ranking>, key: string, name: string): void {
  unrank(rankings.get(key), name)
  if (rankings.get(key)?.sorted.length === 0) rankings.delete(key)
}
