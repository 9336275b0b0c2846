// What the tests see of the environment of whoever starts them.
import { randomInt } from 'node:crypto'
import { devNull } from 'node:os'

/** Seed of the property tests: the same examples in every run, so that a change that did no harm does not fail. */
const usualSeed = '20261218'

export function seedOf({ TEST_SEED: given = usualSeed }) {
  if (given === 'random') return String(randomInt(1, 2 ** 31))
  if (/^\d{1,9}$/.test(given)) return given
  console.error(`TEST_SEED is a whole number of at most nine digits, or random; got ${given}`)
  process.exit(2)
}

/**
 * The platform's own settings are left out: whoever has CELERIAC_SERVER in the shell wants it for the installation, not
 * for the tests. Those that only tests read stay. A proxy is for the world outside, not for servers on this machine.
 * No AWS identity or trace collector can be found, so a test that forgets its own server reaches no other.
 * Python may keep what it has compiled, because the tests start it hundreds of times.
 */
export function environmentOf(given) {
  const isSetting = (name) => /^(?:AWS_|OTEL_|CELERIAC_(?!TEST_|FUZZ_|PROPERTY_))/.test(name)
  const direct = [given.NO_PROXY ?? given.no_proxy, 'localhost', '127.0.0.1', '::1'].filter(Boolean).join(',')
  return {
    ...Object.fromEntries(Object.entries(given).filter(([name]) => !isSetting(name))),
    AWS_CONFIG_FILE: devNull,
    AWS_SHARED_CREDENTIALS_FILE: devNull,
    AWS_EC2_METADATA_DISABLED: 'true',
    PYTHONDONTWRITEBYTECODE: '',
    // Idle threads of these libraries would spin on a core that another test needs.
    OMP_WAIT_POLICY: 'passive',
    OPENBLAS_THREAD_TIMEOUT: '4',
    // The temporary folder of macOS is behind a link, and too long for the paths of sockets.
    ...(process.platform === 'darwin' && { TMPDIR: '/private/tmp' }),
    NO_PROXY: direct,
    no_proxy: direct,
  }
}
