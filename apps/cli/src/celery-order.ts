/** Celery takes some flags before its command: `celery -A proj --workdir app worker`. */
const takesValue = /^(-[Ab]|--(app|broker|result-backend|loader|config|workdir))$/
const isWhole =
  /^(-[Ab].+|--(app|broker|result-backend|loader|config|workdir)=.*|-[Cq]|--(no-color|quiet|skip-checks))$/

/** Moves those flags behind `worker`. Any other command line is returned as it is. */
export function putWorkerFirst(args: readonly string[]): readonly string[] {
  let at = 0
  for (let word = args[0] ?? ''; takesValue.test(word) || isWhole.test(word); word = args[at] ?? '')
    at += takesValue.test(word) ? 2 : 1
  if (at === 0 || args[at] !== 'worker') return args
  // Behind the command, `--config` names Celeriac's own file.
  const before = args.slice(0, at).map((word) => word.replace(/^--config(?==|$)/, '--config-module'))
  return ['worker', ...before, ...args.slice(at + 1)]
}
