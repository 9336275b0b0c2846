import { createHash } from 'node:crypto'

/** In these 2 MiB, a million ids give a false match for one other id in 500. */
const bitCount = 2 ** 24

/** A Bloom filter: a set that may claim to have an id that it lacks, but never misses one that it has. */
export class IdFilter {
  readonly #bytes = Buffer.alloc(bitCount / 8)

  add(id: string): void {
    for (const bit of bitsOf(id))
      this.#bytes.writeUInt8(this.#bytes.readUInt8(bit >>> 3) | (1 << (bit & 7)), bit >>> 3)
  }

  mayHave(id: string): boolean {
    return bitsOf(id).every((bit) => (this.#bytes.readUInt8(bit >>> 3) & (1 << (bit & 7))) !== 0)
  }
}

function bitsOf(id: string): readonly number[] {
  const digest = createHash('sha256').update(id).digest()
  return [0, 3, 6, 9].map((offset) => digest.readUIntBE(offset, 3))
}
