import type { DagSummaryView } from '@celeriac/contracts/http'
import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { useTranslation } from 'react-i18next'
import { api, requests } from '../../api/client.ts'
import { useRead } from '../../api/queries.ts'
import { DocumentComparison } from '../../compare/document-comparison.tsx'
import { Publications } from '../../compare/publications.tsx'
import { sides } from '../../merge/merge-lines.ts'
import { Fault, Note } from '../../ui/fault.tsx'
import { Loaded } from '../../ui/loaded.tsx'
import { Stack } from '../../ui/page.tsx'
import styles from './merge-review.module.css'
import type { Saved } from './saved.ts'
import type { Merging } from './use-merge.ts'

const publishedAt = (version: DagSummaryView): string =>
  version.publications?.at(-1)?.at ?? version.created_at

interface NewerVersionsProps {
  readonly newer: Saved
  readonly baseVersion: number
  readonly baseText: string
}

/** Who has published what since the draft's base, in order. After a rollback, that is not the order of the numbers. */
export function NewerVersions({ newer: { id, version }, baseVersion, baseText }: NewerVersionsProps) {
  const versions = useQuery({
    queryKey: ['newer versions', id, baseVersion, version],
    async queryFn() {
      const [{ items }, live] = await Promise.all([
        api.listDagVersions(id ?? '', { limit: 50 }),
        api.getDagVersion(id ?? '', version),
      ])
      const earlier = items
        .filter((each) => each.version !== version && each.publications?.length !== 0)
        .toSorted((a, b) => publishedAt(a).localeCompare(publishedAt(b)))
      const at = earlier.findIndex((each) => each.version === baseVersion)
      return [
        ...(at < 0 ? earlier.filter((each) => each.version > baseVersion) : earlier.slice(at + 1)),
        live,
      ]
    },
    gcTime: 0,
  })
  return (
    <Loaded from={versions}>
      {(all) =>
        all.map((each, at) => (
          <NewerVersion key={each.version} of={each} previous={all[at - 1]?.version} baseText={baseText} />
        ))
      }
    </Loaded>
  )
}

interface NewerVersionProps {
  readonly of: DagSummaryView
  /** Undefined if it follows the base. */
  readonly previous: number | undefined
  readonly baseText: string
}

function NewerVersion(props: NewerVersionProps) {
  const [isOpen, setOpen] = useState(false)
  return (
    <details className={styles['version']} onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary>
        <strong>v{props.of.version}</strong> <Publications of={props.of} />
      </summary>
      {isOpen && <Changes {...props} />}
    </details>
  )
}

function Changes({ of: { id, version }, previous, baseText }: NewerVersionProps) {
  const { t } = useTranslation('editor')
  const after = useRead(requests.getDagVersion(id, version))
  const before = useRead(requests.getDagVersion(id, previous ?? version))
  const source = previous === undefined ? baseText : before.data?.source
  return (
    <Stack>
      <Fault error={after.error ?? before.error} />
      {source !== undefined && after.data !== undefined && (
        <DocumentComparison
          before={source}
          after={after.data.source}
          label={t('merge.changesOf', { version })}
        />
      )}
    </Stack>
  )
}

/** A choice for each change that overlaps. None is preselected. */
export function Conflicts({ merge, version }: { readonly merge: Merging; readonly version: number }) {
  const { t } = useTranslation('editor')
  const { conflicts, choices, choose, text, error } = merge
  if (error !== null) return <Fault error={error} />
  if (conflicts.length === 0) return text !== null && <Note tone="good">{t('merge.clean')}</Note>
  return (
    <>
      <h3>{t('merge.conflicts')}</h3>
      {conflicts.map(({ id, kind, place, number, ...shown }) => (
        <fieldset key={id} className={styles['conflict']}>
          <legend>{t(`merge.kind.${kind}`, { place, number })}</legend>
          {sides.map((side) => (
            <label key={side}>
              <input
                type="radio"
                name={id}
                checked={choices[id] === side}
                onChange={() => choose(id, side)}
              />
              <strong>{t(`merge.${side}`, { version })}</strong>
              {shown[side] === null ? (
                <em>{t('compare.removed')}</em>
              ) : (
                <code>{shown[side].replace(/^(.{4000}).+/su, '$1…')}</code>
              )}
            </label>
          ))}
        </fieldset>
      ))}
    </>
  )
}
