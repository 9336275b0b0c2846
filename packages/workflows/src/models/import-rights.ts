import { AppError, mayUse, type Grant, type Store } from '@celeriac/core'

export const importAlgorithm = 'algo_local_model_import'

/** Editors choose among the installed algorithms. Bringing code to the workers, as a pickle does, is for admins. */
export const mayRunCode = (caller: Grant | null): boolean => caller !== null && mayUse(caller, 'admin')

/** A rerun would load the file with the rights of whoever uploaded it. Throws AUTH_FORBIDDEN. */
export async function refuseImportRerun(
  runId: string,
  caller: Grant | null,
  { store }: { readonly store: Pick<Store, 'findRun'> },
): Promise<void> {
  if (mayRunCode(caller)) return
  const run = await store.findRun(runId)
  if (run?.plan.operators.some(({ algoName }) => algoName === importAlgorithm) === true)
    throw new AppError(
      'AUTH_FORBIDDEN',
      'only an admin may rerun the import of a model; register the file again',
    )
}
