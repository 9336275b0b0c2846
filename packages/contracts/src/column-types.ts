/** A worker's result and the HTTP interface both use these, and neither may load the other's schemas. */
export const datasetColumnTypes = ['integer', 'number', 'boolean', 'date', 'datetime', 'string'] as const
