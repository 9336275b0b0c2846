import type { AlgorithmManifest } from '@celeriac/dag'

export const isOnSpark = ({ algo_name: name }: AlgorithmManifest): boolean => name.startsWith('algo_dc_')

/** A twin for Spark may have the very name of the local algorithm, and people must be able to tell them apart. */
const marked = (name: string, mark: string, manifest: AlgorithmManifest): string =>
  isOnSpark(manifest) && !/spark/i.test(name) ? name + mark : name

export const englishName = (manifest: AlgorithmManifest): string =>
  marked(manifest.en_name, ' (Spark)', manifest)
export const chineseName = (manifest: AlgorithmManifest): string =>
  marked(manifest.cn_name, '（Spark）', manifest)

/** The name to write into documents. */
export const plainName = (manifest: AlgorithmManifest): string => manifest.plain_name ?? manifest.algo_name

/** An `algo_name` without its executor, which a local algorithm and its Spark twin have in common. */
export const shortName = (algoName: string): string => algoName.replace(/^algo_(?:local|dc)_/, '')
