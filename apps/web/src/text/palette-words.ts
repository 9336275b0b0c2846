/** The engine's messages name algorithms and types as documents do. The console shows the words of its palette. */
import type { AlgorithmManifest } from '@celeriac/dag'
import i18next from 'i18next'
import { chineseName, englishName } from '../api/algorithm-names.ts'
import { requests } from '../api/client.ts'
import { keyOf, queryClient, useRead } from '../api/queries.ts'
import { classifyType } from '../table/type-names.ts'

/** Each pattern matches quoted text first, and leaves it alone, because that is the user's. */
const algorithmNames = /"[^"]*"|(?<![\w/.'])algo_(?:local|dc)_\w+(?!\.?\w|')/g
const typeNames =
  /"[^"]*"|(?<=\b(?:is|was|are|gives|but|and|not|as|to|holds) )(?:an? )?(u?int\d+|float\d*|double|numeric|(?:large_)?string|bool(?:ean)?|date32\[day\]|datetime|timestamp\[[^\]]*\]|decimal\d+\([^)]*\))(?![\w=[(])/g

/** These are English in every language, as is the sentence around them. */
const typeWords = {
  integer: 'a whole number',
  number: 'a number',
  boolean: 'yes or no',
  date: 'a date',
  datetime: 'a date and time',
  string: 'text',
}

const catalog = requests.listAlgorithms({ all: true })

/** Loads the catalog if the message needs it. The editor and the pages of runs have it already. */
export const useCatalogFor = (message = ''): unknown =>
  useRead(catalog, { isOff: !message.includes('algo_') }).data

/** Algorithms keep their ids until the catalog has loaded. */
export function toPaletteWords(message: string): string {
  // A Python exception is about code, which has the engine's names.
  if (/\w(?:Error|Exception)\b/.test(message.replaceAll(/"[^"]*"/g, ''))) return message
  const isAboutColumn = /\b(?:column|feature|key)s? "/.test(message)
  const plain = message.replace(/x_cols \(x_cols is also called features\)$/, 'the features')
  return nameAlgorithms(isAboutColumn ? nameTypes(plain) : plain)
}

function nameAlgorithms(message: string): string {
  if (!message.includes('algo_')) return message
  const manifests = queryClient.getQueryData<{ items: AlgorithmManifest[] }>(keyOf(catalog))?.items ?? []
  return message.replaceAll(algorithmNames, (name) => {
    const manifest = manifests.find((each) => each.algo_name === name)
    return manifest === undefined
      ? name
      : `“${(i18next.language === 'zh' ? chineseName : englishName)(manifest)}”`
  })
}

function nameTypes(message: string): string {
  const types = [...new Set([...message.matchAll(typeNames)].flatMap(([, type]) => type ?? []))]
  // A message about float32 and float64 would lose its point.
  if (new Set(types.map(classifyType)).size < types.length) return message
  return message.replaceAll(typeNames, (text, type = '') => {
    const kind = classifyType(type as string)
    return kind === undefined ? text : typeWords[kind]
  })
}
