import dockerignore from '@balena/dockerignore'
import { createHash } from 'node:crypto'
import { existsSync } from 'node:fs'
import { copyFile, mkdir, readFile, stat } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { root } from '../support/processes.ts'
import { cacheDir, ensureBaseRoot, enterRoot, execute, type Root } from './debian-root.ts'
import type { Stage, Step } from './dockerfile.ts'

export interface Image extends Root {
  readonly entrypoint?: readonly string[]
  readonly cmd?: readonly string[]
  readonly healthcheck?: readonly string[]
}

/** Package caches and this machine's certificates. Only RUN steps see them, so that no image can depend on them. */
const shared = join(cacheDir, 'image-build')
const inherited = /^((https?|no)_proxy|npm_config_registry|pip_(index_url|default_timeout))$/i
const buildEnv = {
  ...Object.fromEntries(Object.entries(process.env).filter(([name]) => inherited.test(name))),
  HOME: '/root',
  NODE_EXTRA_CA_CERTS: '/mnt/certificates.pem',
  PIP_CERT: '/mnt/certificates.pem',
  PIP_CACHE_DIR: '/mnt/pip',
  PIP_NO_COMPILE: '1',
  npm_config_cache: '/mnt/npm',
  npm_config_prefer_offline: 'true',
}

/** Builds Dockerfiles without Docker. Each stage is a copy of the root that it starts from, and runs its steps there. */
export class ImageBuild {
  readonly #directory: string
  readonly #base: Image
  readonly #stages = new Map<string, Promise<Image>>()

  private constructor(directory: string, base: string) {
    this.#directory = directory
    const env = { PATH: '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin' }
    this.#base = { path: base, workdir: '/', user: '0', env }
  }

  /** `directory` is empty. */
  static async create(directory: string): Promise<ImageBuild> {
    const base = await ensureBaseRoot()
    await copyContext(join(directory, 'context'))
    await mkdir(shared, { recursive: true })
    const certificates = process.env['SSL_CERT_FILE'] ?? '/etc/ssl/certs/ca-certificates.crt'
    await copyFile(certificates, join(shared, 'certificates.pem'))
    return new ImageBuild(directory, base)
  }

  /** Independent stages are built side by side, and a stage with the same steps and inputs only once. */
  async build(stages: readonly Stage[], target: string | null = null): Promise<Image> {
    if (target === '${NODE_IMAGE}') return this.#base
    const { base, steps } = stages.find(({ name }) => name === target)!
    const names = [base, ...steps.flatMap((step) => (step.kind === 'copy' ? (step.from ?? []) : []))]
    const building = names.map(async (name) => [name, await this.build(stages, name)] as const)
    // After a failure, no step may still be running when the directory is deleted.
    await Promise.allSettled(building)
    const inputs = Object.fromEntries(await Promise.all(building))
    const key = createHash('sha256')
      .update(JSON.stringify([inputs, steps]))
      .digest('hex')
      .slice(0, 12)
    if (!this.#stages.has(key)) this.#stages.set(key, this.#runSteps(key, inputs[base]!, steps, inputs))
    return this.#stages.get(key)!
  }

  async #runSteps(
    key: string,
    base: Image,
    steps: readonly Step[],
    inputs: Record<string, Image>,
  ): Promise<Image> {
    const image = { ...base, path: join(this.#directory, key), env: { ...base.env } }
    await execute(['cp', '-a', base.path, image.path])
    for (const step of steps) {
      if (step.kind === 'run') {
        const env = { ...buildEnv, ...image.env }
        await execute(enterRoot({ ...image, env, shared }, ['sh', '-c', step.command]))
      } else if (step.kind === 'copy') {
        const from = step.from === null ? join(this.#directory, 'context') : inputs[step.from]!.path
        // Nothing writes to the files of a finished stage, so hard links can save a gigabyte.
        const how = step.from === null ? '-a' : '-al'
        for (const source of step.sources)
          await copyInto(join(from, source), join(image.path, image.workdir), step.target, how)
      } else if (step.kind === 'workdir') {
        image.workdir = step.path
        await mkdir(join(image.path, step.path), { recursive: true })
      } else if (step.kind === 'env') {
        for (const [name, value] of Object.entries(step.values))
          image.env[name] = value.replaceAll(/\$(\w+)/g, (_, used) => image.env[used] ?? '')
      } else if (step.kind === 'user') image.user = step.user
      else if ('words' in step) image[step.kind] = step.words
    }
    return image
  }
}

/** The files that `docker build` would send: what git knows or would take up, less what `.dockerignore` names. */
async function copyContext(context: string): Promise<void> {
  const stdout = await execute(['git', '-C', root, 'ls-files', '-co', '--exclude-standard', '-z'])
  const ignored = dockerignore.default().add(await readFile(join(root, '.dockerignore'), 'utf8'))
  const files = ignored.filter(stdout.split('\0').filter((file) => file !== ''))
  // Git also lists files whose deletion is not staged.
  const present = files.filter((file) => existsSync(join(root, file)))
  await mkdir(context)
  await execute(['env', `--chdir=${root}`, 'cp', '--parents', '--no-dereference', ...present, context])
}

/** As COPY does: of a directory its content, not the directory; a file into a target that ends in a slash. */
async function copyInto(source: string, workdir: string, target: string, how: '-a' | '-al'): Promise<void> {
  const destination = join(workdir, target)
  const isDirectory = (await stat(source)).isDirectory()
  await mkdir(isDirectory || target.endsWith('/') ? destination : dirname(destination), { recursive: true })
  await execute(['cp', how, isDirectory ? `${source}/.` : source, destination]) // node's own takes three times as long
}
