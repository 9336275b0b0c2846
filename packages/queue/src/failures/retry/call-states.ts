import { presumedEndReasons, type CallState } from '@celeriac/core'

export const unfinishedStates: readonly CallState[] = ['waiting', 'running', 'retrying', 'replaced']

export const isPresumed = ({ reason }: { readonly reason: string | null }): boolean =>
  presumedEndReasons.includes(reason ?? '')
