/** The jobs of a decoder process. Each loads its code on first use, which keeps the start of the process short. */
export const decoderJobs = {
  makePreview: async () => (await import('../preview/make-preview.ts')).makePreview,
  checkParquetFile: async () => (await import('../parquet/parquet-check.ts')).checkParquetFile,
  convertWorkbook: async () => (await import('../formats/convert-workbook.ts')).convertWorkbook,
  previewSheets: async () => (await import('../preview/preview-sheets.ts')).previewSheets,
  readRows: async () => (await import('../tables/read-rows.ts')).readRows,
  planJoin: async () => (await import('../tables/plan-join.ts')).planJoin,
} as const

export type DecoderJobs = typeof decoderJobs
