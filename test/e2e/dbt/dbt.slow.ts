/** The example of docs/guide/dbt.md, with real dbt. */
import { execFileSync } from 'node:child_process'
import { cpSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { createFolder } from '../../../apps/cli/test/project/project-folders.ts'
import { ensureSideEnvironment } from '../../../scripts/side-environment.mjs'
import { inProcessCli } from '../../support/in-process-cli.ts'
import { Platform } from '../../support/platform.ts'
import { root } from '../../support/processes.ts'

const sumRevenue = `import duckdb, sys
print(duckdb.connect(sys.argv[1]).sql("select sum(revenue) from revenue").fetchall()[0][0])`

test(
  'a changed model reaches dbt with an apply, and a retry builds only what has failed',
  { timeout: 600_000 },
  async () => {
    const python = ensureSideEnvironment('dbt', [join(import.meta.dirname, 'requirements.txt')])
    const [project, database] = [createFolder(), join(createFolder(), 'shop.duckdb')]
    cpSync(join(root, 'examples/dbt'), project, { recursive: true })
    const platform = await Platform.create('embedded')
    onTestFinished(() => platform.destroy())
    const env = { SHOP_DATABASE: database, DO_NOT_TRACK: '1', DBT_SEND_ANONYMOUS_USAGE_STATS: 'false' }
    for (const name of ['dbt', 'python']) symlinkSync(join(dirname(python), name), join(project, name))
    const connection = { command: [join(project, 'dbt-retry')], env }
    Object.assign(platform.env, { CELERIAC_CONNECTION_DBT: JSON.stringify(connection) })
    await platform.start()
    const cli = async (...args: string[]): Promise<string> => {
      const { code, stdout, stderr } = await inProcessCli(platform, ...args)
      expect(code, stdout + stderr).toBe(0)
      return stdout
    }
    const model = join(project, 'shop/models/revenue.sql')
    const deploy = async (sql: string) => {
      writeFileSync(model, sql)
      const plan = await cli('apply', project, '--strict')
      writeFileSync(model, 'a run must not read the checkout')
      const [run] = /[0-9a-f-]{36}/.exec(await cli('dags', 'run', 'revenue', '--watch'))!
      return {
        plan,
        log: await cli('logs', run, 'build'),
        revenue: Number(execFileSync(python, ['-c', sumRevenue, database])),
      }
    }
    const original = readFileSync(model, 'utf8')
    expect(await deploy(original)).toMatchObject({ plan: expect.stringContaining('1 new'), revenue: 22 })
    const failsOnce = `{{ "no_such_column" if env_var('CELERIAC_ATTEMPT') == '1' else "status" }}`
    expect(await deploy(original.replace('group by', `where ${failsOnce} = 'paid'\ngroup by`))).toEqual({
      // The model and its two tests are repeated, but not the seed.
      log: expect.stringMatching(/restored from the failed attempt[^]*PASS=3 .* TOTAL=3/),
      plan: expect.stringContaining('build changed: ../shop/models/revenue.sql\n'),
      revenue: 17,
    })
    writeFileSync(model, original)
    expect(await cli('apply', project)).toContain('rolled back, now v1')
  },
)
