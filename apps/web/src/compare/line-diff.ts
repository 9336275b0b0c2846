export interface DiffLine {
  readonly kind: 'same' | 'added' | 'removed'
  readonly text: string
  readonly before: number | null
  readonly after: number | null
}

/** Beyond this many pairs of lines the changed middle is shown as taken out and put in. */
const mostPairs = 4_000_000

/** What makes the second text of the first, line by line: the longest common part stays. */
export function diffLines(before: string, after: string): readonly DiffLine[] {
  const [a, b] = [before.split('\n'), after.split('\n')]
  let head = 0
  while (head < a.length && head < b.length && a[head] === b[head]) head += 1
  let tail = 0
  while (tail < a.length - head && tail < b.length - head && a.at(-1 - tail) === b.at(-1 - tail)) tail += 1
  const same = (from: number, to: number, shift: number): DiffLine[] =>
    a.slice(from, to).map((text, index) => ({
      kind: 'same',
      text,
      before: from + index + 1,
      after: from + index + 1 + shift,
    }))
  const middle = diffMiddle(a.slice(head, a.length - tail), b.slice(head, b.length - tail), head)
  return [...same(0, head, 0), ...middle, ...same(a.length - tail, a.length, b.length - a.length)]
}

function diffMiddle(a: readonly string[], b: readonly string[], head: number): DiffLine[] {
  const removed = (at: number): DiffLine => ({
    kind: 'removed',
    text: a[at] ?? '',
    before: head + at + 1,
    after: null,
  })
  const added = (at: number): DiffLine => ({
    kind: 'added',
    text: b[at] ?? '',
    before: null,
    after: head + at + 1,
  })
  if (a.length * b.length > mostPairs)
    return [...a.map((_, at) => removed(at)), ...b.map((_, at) => added(at))]
  const width = b.length + 1
  /** Length of the longest common part of what begins at both places. */
  const common = new Uint32Array((a.length + 1) * width)
  for (let i = a.length - 1; i >= 0; i -= 1) {
    for (let j = b.length - 1; j >= 0; j -= 1) {
      common[i * width + j] =
        a[i] === b[j]
          ? (common[(i + 1) * width + j + 1] ?? 0) + 1
          : Math.max(common[(i + 1) * width + j] ?? 0, common[i * width + j + 1] ?? 0)
    }
  }
  const lines: DiffLine[] = []
  let [i, j] = [0, 0]
  while (i < a.length || j < b.length) {
    if (i < a.length && j < b.length && a[i] === b[j]) {
      lines.push({ kind: 'same', text: a[i] ?? '', before: head + i + 1, after: head + j + 1 })
      i += 1
      j += 1
    } else if (
      j >= b.length ||
      (i < a.length && (common[(i + 1) * width + j] ?? 0) >= (common[i * width + j + 1] ?? 0))
    ) {
      lines.push(removed(i))
      i += 1
    } else {
      lines.push(added(j))
      j += 1
    }
  }
  return lines
}

/** Changes with a few lines around them; null stands for what is left out. */
export function changedParts(lines: readonly DiffLine[], around = 3): readonly (DiffLine | null)[] {
  const isNear = new Uint8Array(lines.length)
  lines.forEach(({ kind }, at) => {
    if (kind !== 'same') isNear.fill(1, Math.max(0, at - around), at + around + 1)
  })
  return lines.flatMap((line, at) =>
    isNear[at] === 1 ? [line] : isNear[at - 1] === 1 || at === 0 ? [null] : [],
  )
}
