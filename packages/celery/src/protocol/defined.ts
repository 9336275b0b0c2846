type Defined<Fields> = { [Name in keyof Fields]?: NonNullable<Fields[Name]> }

/** Leaves out the fields that are null or undefined. On the wire an absent field and an empty one are not the same. */
export function defined<Fields extends object>(fields: Fields): Defined<Fields> {
  const kept: Defined<Fields> = {}
  for (const name in fields) {
    const value = fields[name]
    if (value !== undefined && value !== null) kept[name] = value
  }
  return kept
}

export type Mutable<Fields> = { -readonly [Name in keyof Fields]: Fields[Name] }

/** Tells whether an object is empty, without making a list of its keys. */
export function hasNone(entries: object): boolean {
  for (const _ in entries) return false
  return true
}
