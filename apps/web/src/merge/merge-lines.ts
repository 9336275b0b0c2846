import { diffLines } from '../compare/line-diff.ts'
import { isEqual } from '../document/json.ts'

export type Side = 'mine' | 'theirs'
export const sides = ['mine', 'theirs'] as const
/** The common ancestor, the draft, and the published version. */
export type Three<T> = Readonly<Record<'base' | Side, T>>

export const mapThree = <T, U>({ base, mine, theirs }: Three<T>, map: (each: T) => U): Three<U> => ({
  base: map(base),
  mine: map(mine),
  theirs: map(theirs),
})

/** One side replaces the base's lines from `from` up to `to`. */
interface Hunk {
  readonly side: Side
  readonly from: number
  to: number
  readonly lines: string[]
}

function listHunks(texts: Three<string>, side: Side): Hunk[] {
  const hunks: Hunk[] = []
  let at = 0
  for (const { kind, text } of diffLines(texts.base, texts[side])) {
    if (kind !== 'same') {
      let hunk = hunks.at(-1)
      if (hunk?.to !== at) hunks.push((hunk = { side, from: at, to: at, lines: [] }))
      if (kind === 'removed') hunk.to += 1
      else hunk.lines.push(text)
    }
    if (kind !== 'added') at += 1
  }
  return hunks
}

const isInPlace = ({ from, to, lines }: Hunk): boolean => lines.length === to - from

/** Hunks that touch are independent only if both edit lines in place. An added line may belong to a block that is gone. */
const overlaps = (first: Hunk, second: Hunk): boolean =>
  second.from < first.to || (second.from === first.to && !(isInPlace(first) && isInPlace(second)))

/** A three-way merge like diff3. `resolve` gets each stretch that both sides changed differently, and its index in the base. */
export function mergeLines(
  texts: Three<string>,
  resolve: (stretch: Three<readonly string[]>, at: number) => readonly string[],
): string {
  const groups: Hunk[][] = []
  for (const hunk of sides
    .flatMap((side) => listHunks(texts, side))
    .toSorted((a, b) => a.from - b.from || a.to - b.to)) {
    const last = groups.at(-1)
    if (last?.some((other) => overlaps(other, hunk)) === true) last.push(hunk)
    else groups.push([hunk])
  }
  const all = texts.base.split('\n')
  const parts: (readonly string[])[] = []
  let done = 0
  for (const hunks of groups) {
    const [from, to] = [hunks[0]?.from ?? 0, Math.max(...hunks.map((hunk) => hunk.to))]
    const base = all.slice(from, to)
    const apply = (side: Side): string[] =>
      hunks
        .filter((hunk) => hunk.side === side)
        .reduceRight(
          (lines, hunk) => lines.slice(0, hunk.from - from).concat(hunk.lines, lines.slice(hunk.to - from)),
          base,
        )
    const [mine, theirs] = [apply('mine'), apply('theirs')]
    parts.push(all.slice(done, from))
    if (isEqual(mine, base) || isEqual(mine, theirs)) parts.push(theirs)
    else parts.push(isEqual(theirs, base) ? mine : resolve({ base, mine, theirs }, from))
    done = to
  }
  return [...parts, all.slice(done)].flat().join('\n')
}
