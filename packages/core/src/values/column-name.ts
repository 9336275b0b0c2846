const fold = (name: string): string => name.normalize().toLowerCase()

/** The column with this name, or else the only one that differs just by case or by the encoding of accents. */
export function findColumnName(wanted: string, names: readonly string[]): string | undefined {
  if (names.includes(wanted)) return wanted
  const alike = names.filter((name) => fold(name) === fold(wanted))
  return alike.length === 1 ? alike[0] : undefined
}
