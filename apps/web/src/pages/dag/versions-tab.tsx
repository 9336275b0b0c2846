import type { DagGridView, DagView } from '@celeriac/contracts/http'
import { useQuery } from '@tanstack/react-query'
import { Link, useSearch } from '@tanstack/react-router'
import { Download, Pencil, Play } from 'lucide-react'
import { useTranslation } from 'react-i18next'
import { api, requests } from '../../api/client.ts'
import { readQuery, useChange, usePages } from '../../api/queries.ts'
import { useWhyNot } from '../../api/session.ts'
import { useSearchChange, type Search } from '../../app/search.ts'
import { DocumentComparison } from '../../compare/document-comparison.tsx'
import { Publications } from '../../compare/publications.tsx'
import { CodeBlock } from '../../ui/code-block.tsx'
import { LinkButton } from '../../ui/link-button.tsx'
import { Tag } from '../../ui/tag.tsx'
import { useStartRun } from '../../run/start/use-start-run.tsx'
import { Button } from '../../ui/button.tsx'
import { Fault } from '../../ui/fault.tsx'
import { Select } from '../../ui/fields.tsx'
import { Loaded, More } from '../../ui/loaded.tsx'
import { Facts, Row, Stack } from '../../ui/page.tsx'
import { Table } from '../../ui/table.tsx'
import { Authorship } from './dag-labels.tsx'
import styles from './dag.module.css'
import { downloadVersion } from './download-version.ts'
import { ForEditors } from '../../app/teams.tsx'

/** A version never changes. */
const useVersion = (dag: string, version: number) =>
  useQuery({ ...readQuery(requests.getDagVersion(dag, version)), staleTime: Infinity, enabled: version > 0 })

/** The versions of a DAG, and the difference between any two. */
export function VersionsTab({ dag }: { readonly dag: DagGridView['dag'] }) {
  const { t } = useTranslation(['dags', 'common'])
  const whyNot = useWhyNot('editor')
  const search = useSearch({ strict: false }) as Search
  const change = useSearchChange()
  const versions = usePages(requests.listDagVersions(dag.id, { limit: 100 }), { everyMs: 30_000 })
  const numbers = versions.items.map(({ version }) => version)
  const chosen = Math.trunc(Number(search['version'])) || dag.version
  // 0 stands for no comparison.
  const base = Math.trunc(Number(search['base'] ?? numbers.find((each) => each < chosen))) || 0
  const [after, before] = [useVersion(dag.id, chosen), useVersion(dag.id, base)]
  const run = useStartRun()
  const download = useChange(async (version: number) =>
    downloadVersion(await api.getDagVersion(dag.id, version)),
  )
  return (
    <div className={styles['versions']}>
      <Stack>
        <Loaded from={versions}>
          {() => (
            <Table
              label={t('versions.title')}
              rows={versions.items}
              keyOf={({ version }) => String(version)}
              isSelected={({ version }) => version === chosen}
              columns={[
                {
                  title: t('common:column.version'),
                  cell: ({ version }) => (
                    <>
                      <Link
                        to="."
                        replace
                        search={{ tab: 'versions', version: String(version) }}
                        className={styles['version'] ?? ''}
                      >
                        v{version}
                      </Link>
                      {version === dag.version && <Tag tone="good">{t('versions.newest')}</Tag>}
                    </>
                  ),
                },
                {
                  title: t('saved'),
                  cell: (version) => (
                    <>
                      <Publications of={version} />
                      <Authorship
                        of={version.publications?.length === 0 ? version : { origin: version.origin }}
                      />
                    </>
                  ),
                },
              ]}
            />
          )}
        </Loaded>
        <More of={versions} />
      </Stack>
      <Stack>
        <Row>
          <div className={styles['base']}>
            <Select
              label={t('versions.compare', { version: chosen })}
              value={String(base)}
              choices={[
                { value: '0', label: t('versions.whole') },
                ...numbers
                  .filter((each) => each !== chosen)
                  .map((each) => ({ value: String(each), label: `v${each}` })),
              ]}
              onChange={(value) => change({ base: value })}
            />
          </div>
          <span className="fill" />
          <Button icon={Download} isDisabled={download.isPending} onPress={() => download.mutate(chosen)}>
            {t('common:action.download')}
          </Button>
          <LinkButton
            to="/dags/$dag"
            params={{ dag: dag.id }}
            search={{ version: String(chosen) }}
            icon={Pencil}
          >
            {t('versions.open')}
          </LinkButton>
          <ForEditors>
            <Button
              icon={Play}
              whyNot={whyNot}
              isDisabled={run.isPending}
              onPress={() => run.start({ dag: dag.id, version: chosen })}
            >
              {t('versions.run', { version: chosen })}
            </Button>
          </ForEditors>
        </Row>
        <Fault error={download.error ?? run.error} />
        <Loaded from={after}>
          {(shown) =>
            base === 0 ? (
              <CodeBlock label={`v${chosen}`} text={shown.source} />
            ) : (
              <Loaded from={before}>{(other) => <Difference before={other} after={shown} />}</Loaded>
            )
          }
        </Loaded>
      </Stack>
      {run.dialog}
    </div>
  )
}

function Difference({ before, after }: { readonly before: DagView; readonly after: DagView }) {
  const { t } = useTranslation('dags')
  const textsOf = ({ operators }: DagView) =>
    new Map(operators.map((each) => [each.id, JSON.stringify(each)]))
  const [was, is] = [textsOf(before), textsOf(after)]
  const changes = [
    [t('versions.added'), [...is.keys()].filter((id) => !was.has(id))],
    [t('versions.changed'), [...is.keys()].filter((id) => was.has(id) && was.get(id) !== is.get(id))],
    [t('versions.removed'), [...was.keys()].filter((id) => !is.has(id))],
  ] as const
  return (
    <>
      <h2>{`v${before.version} → v${after.version}`}</h2>
      <Facts
        facts={changes.filter(([, ids]) => ids.length > 0).map(([name, ids]) => [name, ids.join(', ')])}
      />
      <DocumentComparison before={before.source} after={after.source} />
    </>
  )
}
