import type { ModelRouteView, ModelView } from '@celeriac/contracts/http'

export interface TrafficProps {
  readonly route: ModelRouteView
  readonly versions: readonly ModelView[]
}
