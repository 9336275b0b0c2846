const rows = { is_exact: true, is_sample: true, row_count: 1_000, rows: [[34]] }
const output = { port: 0, type: 'Table', columns: [{ name: 'age', type: 'int64', nulls: 0 }], ...rows }
const operators = [{ id: 'read', state: 'previewed', reason: null, outputs: [output] }]

export const previewExamples = {
  Preview: { valid: true, name: 'first', operator_count: 1, problems: [], unchecked: null, operators },
}
