import { isRunTag, runTagRule } from '@celeriac/core'
import { InvalidArgumentError, Option } from 'commander'

/** Checks a tag before anything is sent, so that a wrong one does not leave an untagged run behind. */
export function collectTag(tag: string, earlier: readonly string[] = []): string[] {
  if (!isRunTag(tag)) throw new InvalidArgumentError(`a tag has ${runTagRule}`)
  return [...earlier, tag]
}

export const tagOption = (description = 'tag the run'): Option =>
  new Option('--tag <tag>', `${description}; repeatable`).argParser(collectTag)
