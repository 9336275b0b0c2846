import { execFileSync } from 'node:child_process'
import { expect, test } from 'vitest'
import { runCli } from '../cli-harness.ts'

const completed = (script: string, ...words: string[]): string[] => {
  const typed = words.map((word) => `'${word}'`).join(' ')
  const line = `${script}\nCOMP_WORDS=(celeriac ${typed}); COMP_CWORD=${words.length}; _celeriac; echo "\${COMPREPLY[@]}"`
  return execFileSync('bash', ['--norc', '-c', line], { encoding: 'utf8' }).trim().split(/\s+/)
}

test('bash completes commands at every depth, their options, and the values of options that have few', async () => {
  const { out } = await runCli('completion', 'bash')
  expect(completed(out, 'da')).toEqual(['dags', 'datasets'])
  expect(completed(out, 'models', 'alias', '')).toEqual(['set', 'remove', '--help-all', '--help'])
  expect(completed(out, 'runs', '--state', 'c')).toEqual(['cancelling', 'cancelled'])
  expect(completed(out, 'standalone', '--oidc-is')).toEqual(['--oidc-issuer'])
  expect(completed(out, 'runs', '--json', '--li')).toEqual(['--limit'])
})

test('the other shells get the same words', async () => {
  const { out: zsh } = await runCli('completion', 'zsh')
  expect(zsh).toContain('bashcompinit')
  const { out: fish } = await runCli('completion', 'fish')
  expect(fish).toMatch(/case 'celeriac models alias'\n +printf '%s\\n' set remove --help-all --help/)
  expect((await runCli('completion', 'tcsh')).code).toBe(2)
})
