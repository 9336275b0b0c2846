import { paramsValidatorOf } from '../manifest/params-validator.ts'
import { checkDagDocument, type CheckDagOptions, type DagParseResult } from './check-dag-document.ts'

export type ParseDagOptions = Omit<CheckDagOptions, 'validatorOf'>

/**
 * Reads and checks a DAG document (YAML, or JSON as a part of it). Never throws for any text. All problems are
 * reported at once, in the order of the text; only text that is not YAML ends the reading early.
 */
export const parseDagDocument = (source: string, options: ParseDagOptions): DagParseResult =>
  checkDagDocument(source, { ...options, validatorOf: paramsValidatorOf })
