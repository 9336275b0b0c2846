/**
 * As much of Thrift's compact protocol as it takes to change a few numbers in a Parquet footer. Values stay the bytes that
 * they were, so fields of newer writers pass through untouched; Parquet readers decode footers but cannot write them back.
 */
export interface Field {
  readonly type: number
  readonly bytes: Uint8Array
}
/** Fields by their ids. */
export type Struct = Map<number, Field>

const types = {
  true: 1,
  false: 2,
  byte: 3,
  i64: 6,
  double: 7,
  binary: 8,
  list: 9,
  set: 10,
  struct: 12,
} as const

class Reader {
  readonly #bytes: Uint8Array
  #at = 0

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes
  }

  struct(): Struct {
    const fields: Struct = new Map()
    let id = 0
    for (let head = this.#byte(); head !== 0; head = this.#byte()) {
      id = head >> 4 === 0 ? this.count() : id + (head >> 4)
      fields.set(id, this.#value(head & 15))
    }
    return fields
  }

  list(): Field[] {
    const head = this.#byte()
    const size = head >> 4 === 15 ? this.#varint() : head >> 4
    const items: Field[] = []
    // The value of a boolean field is its type, but in a list it has a byte.
    while (items.length < size) items.push(this.#value(Math.max(head & 15, types.byte)))
    return items
  }

  /** An integer that is not negative. */
  count(): number {
    return this.#varint() / 2
  }

  #value(type: number): Field {
    const from = this.#at
    if (type === types.struct) this.struct()
    else if (type === types.list || type === types.set) this.list()
    else if (type === types.binary) this.#skip(this.#varint())
    else if (type === types.double) this.#skip(8)
    else if (type === types.byte) this.#skip(1)
    else if (type > types.byte && type <= types.i64) this.#varint()
    else if (type !== types.true && type !== types.false)
      throw new Error(`a footer has a value of type ${type}`)
    return { type, bytes: this.#bytes.subarray(from, this.#at) }
  }

  #varint(): number {
    let value = 0
    for (let weight = 1; ; weight *= 128) {
      const byte = this.#byte()
      value += (byte & 127) * weight
      if (byte < 128) return value
    }
  }

  #byte(): number {
    this.#skip(1)
    return this.#bytes[this.#at - 1] ?? 0
  }

  #skip(length: number): void {
    this.#at += length
    if (!(this.#at <= this.#bytes.length)) throw new Error('a footer ends too early')
  }
}

export const readStruct = (bytes: Uint8Array): Struct => new Reader(bytes).struct()
export const readList = (bytes: Uint8Array): Field[] => new Reader(bytes).list()
export const readCount = (bytes: Uint8Array): number => new Reader(bytes).count()

const varint = (value: number): number[] =>
  value < 128 ? [value] : [(value % 128) + 128, ...varint(Math.floor(value / 128))]

export const countField = (count: number): Field => ({
  type: types.i64,
  bytes: Uint8Array.from(varint(count * 2)),
})

export function structField(struct: Struct): Field {
  const pieces: Uint8Array[] = []
  let last = 0
  for (const [id, { type, bytes }] of struct) {
    const step = id - last
    pieces.push(
      Uint8Array.from(step > 0 && step <= 15 ? [(step << 4) | type] : [type, ...varint(id * 2)]),
      bytes,
    )
    last = id
  }
  return { type: types.struct, bytes: Buffer.concat([...pieces, Uint8Array.of(0)]) }
}

export function structListField(structs: readonly Field[]): Field {
  const { length } = structs
  const head = length < 15 ? [(length << 4) | types.struct] : [0xf0 | types.struct, ...varint(length)]
  return {
    type: types.list,
    bytes: Buffer.concat([Uint8Array.from(head), ...structs.map(({ bytes }) => bytes)]),
  }
}
