import { expect, test } from 'vitest'
import { pipProgress } from '../../src/python/install-packages.ts'

test('every package is told once, with its size, however pip gets it', () => {
  const told: string[] = []
  const progress = pipProgress(4, (line) => told.push(line))
  for (const line of [
    `Ignoring tzdata: markers 'sys_platform == "win32"' don't match your environment`,
    'Collecting numpy==2.4.6 (from -r requirements.lock (line 5))',
    '  Downloading numpy-2.4.6-cp311-cp311-manylinux_2_27_x86_64.whl.metadata (6.6 kB)',
    'Downloading numpy-2.4.6-cp311-cp311-manylinux_2_27_x86_64.whl (16.6 MB)',
    '  Using cached scikit_learn-1.9.1-cp311-cp311-manylinux_2_27_x86_64.whl (8.9 MB)',
    'Processing /srv/wheels/six-1.17.0-py2.py3-none-any.whl (from -r requirements.lock (line 11))',
    'Installing collected packages: six, numpy, scikit-learn',
  ])
    progress(line)
  expect(told).toEqual([
    '  1/3 numpy 2.4.6 (16.6 MB)',
    '  2/3 scikit_learn 1.9.1 (cached, 8.9 MB)',
    '  3/3 six 1.17.0',
    '  unpacking',
  ])
})
