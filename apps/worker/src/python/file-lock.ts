import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { open } from 'node:fs/promises'

/** The descriptor that a child process must inherit, so that the lock outlasts this process while the child works. */
export interface FileLock {
  readonly fd: number
  /** Ends the processes that work under the lock. */
  readonly signal?: AbortSignal | undefined
}

/**
 * Runs `work` while no other process holds the lock of this file. It is the kernel's (flock), which belongs to the opened file:
 * Python takes it on our descriptor, and whichever way we end, it is free when nobody has the file open any more.
 */
export async function withFileLock<T>(
  file: string,
  options: { readonly python: string; readonly onWait: () => void } & Pick<FileLock, 'signal'>,
  work: (lock: FileLock) => Promise<T>,
): Promise<T> {
  const handle = await open(file, 'w')
  try {
    const held = { fd: handle.fd, signal: options.signal }
    const lock = (flags: string): Promise<boolean> => flock(options.python, held, flags)
    if (!(await lock('LOCK_EX | fcntl.LOCK_NB'))) {
      options.onWait()
      if (!(await lock('LOCK_EX'))) throw new Error(`${file} cannot be locked`)
    }
    return await work(held)
  } finally {
    await handle.close()
  }
}

async function flock(python: string, { fd, signal }: FileLock, flags: string): Promise<boolean> {
  const script = `import fcntl\ntry: fcntl.flock(3, fcntl.${flags})\nexcept OSError: raise SystemExit(1)`
  const child = spawn(python, ['-I', '-c', script], { stdio: ['ignore', 'ignore', 'ignore', fd], signal })
  const [code] = (await once(child, 'exit')) as [number | null]
  return code === 0
}
