/** Selects the processes that the variable `instance` of the dashboard names. */
export const chosen = 'instance=~"$instance"'

/** Selects the routes that answer with predictions: native JSON, Open Inference Protocol, MLflow's. */
export const predictRoutes = 'route=~".*/(predict|infer|invocations)"'

/** Per second, summed by these labels. */
export const rate = (metric: string, by: string, selector = ''): string =>
  `sum by (${by}) (rate(celeriac_${metric}{${selector}}[$__rate_interval]))`

/** Quantile of a histogram, by these labels (none: over all). */
export const quantile = (q: number, metric: string, by = '', selector = ''): string => {
  const labels = by === '' ? 'le' : `${by}, le`
  return `histogram_quantile(${q}, sum by (${labels}) (rate(celeriac_${metric}_bucket{${selector}}[$__rate_interval])))`
}

/** The name of a metric or a recorded series, with its selector if it has one. */
const series = /\b((?:\w+:)?(?:celeriac|process|nodejs)[_:][\w:]+)(?:\{([^}]*)\})?/g

/** Restricts every series of a query to the installation that is chosen at the top of the dashboard. */
export const scopeToInstallation = (expr: string): string =>
  expr.replaceAll(series, (_, name: string, selector: string = '') => {
    const selectors = ['installation="$installation"', selector].filter((each) => each !== '')
    return `${name}{${selectors.join(', ')}}`
  })
