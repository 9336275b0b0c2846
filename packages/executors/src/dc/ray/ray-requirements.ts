import { JobFailure } from '../job-failure.ts'

/** As in a worker's environments, these are resolved with the requirements, so that they still fit together. */
const always = ['cloudpickle', 'pandas>=1.5', 'pyarrow>=14', 'scikit-learn']

/** A name with optional extras, versions and a marker. */
const requirementForm =
  /^([a-z\d][\w.-]*) *(?:\[[\w., -]*\] *)?(?:[(<>=!~][\w.*+!<>=~,() ]*)?(?:;[\w.*+!<>=~,()'" -]+)?$/i
/** pip takes these for files and options. */
const archiveName = /\.(whl|zip|tar|tgz|tbz|txz|tlz|tar\.\w+)$/i
const option = / -/

/**
 * Checks a step's requirements as a worker does, before Ray writes them into a requirements file: no options, paths,
 * URLs or variables. The message quotes none, since a URL may hold a password.
 */
export function toPipPackages(requirements: readonly string[]): string[] {
  const packages = requirements.flatMap((written, index) => {
    const text = written.trim()
    const name = requirementForm.exec(text)?.[1]
    if (name === undefined || archiveName.test(name) || option.test(text)) {
      const message =
        `requirement ${index + 1} is not a package name with optional versions, such as holidays==0.60; ` +
        "indexes and other options belong in the cluster's pip settings"
      throw new JobFailure({ code: 'CONFIG_INVALID', message }, false)
    }
    // Each job brings its own copy.
    return name.toLowerCase() === 'celeriac' ? [] : [text]
  })
  return [...packages, ...always]
}
