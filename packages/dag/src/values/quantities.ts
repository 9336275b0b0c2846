/** Amounts of processors and memory, as documents and the settings of workers spell them. */

const mostMilliCpu = 100_000_000
const mostMemoryMib = 2 ** 30

export const cpuForm = 'a number of processors, such as 2, 0.5 or 500m'
export const memoryForm = 'a size with its unit, such as 512MiB or 8GiB'
export const labelForm = 'up to 63 letters, digits and . _ / -, beginning with a letter or digit'
export const mostLabels = 64
export const mostGpus = 1_024

export const isLabelText = (text: string): boolean => /^[a-z\d][\w./-]{0,62}$/i.test(text)

/** Reads processors as thousandths, or returns null. */
export function milliCpuOf(value: unknown): number | null {
  if (typeof value !== 'string' && typeof value !== 'number') return null
  const [, digits, milli] = /^(\d+(?:\.\d+)?)(m?)$/.exec(String(value)) ?? []
  const amount = Number(digits) * (milli === 'm' ? 1 : 1_000)
  return amount === 0 || (amount >= 1 && amount <= mostMilliCpu) ? Math.round(amount) : null
}

/**
 * Reads a size as MiB, rounded up, or returns null. `G` and `GB` are decimal, as in Kubernetes; `Gi`, `GiB` and Spark's `g`
 * are binary. A bare number is refused, because it means bytes to the one and MiB to the other.
 */
export function memoryMibOf(value: unknown): number | null {
  if (typeof value !== 'string') return null
  const [, digits, prefix = '', binary] = /^(\d+(?:\.\d+)?) ?([kmgt])(i?)b?$/i.exec(value) ?? []
  const base = binary === '' && prefix === prefix.toUpperCase() ? 1_000 : 1_024
  const mib = Math.ceil((Number(digits) * base ** ('kmgt'.indexOf(prefix.toLowerCase()) + 1)) / 2 ** 20)
  return mib <= mostMemoryMib ? mib : null
}
