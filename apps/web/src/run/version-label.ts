import i18next from 'i18next'

/** For example `v2`. The editor's draft runs have negative versions. */
export const labelVersion = (version: number): string =>
  version < 0 ? i18next.t('dags:drafts.numbered', { number: -version }) : `v${version}`
