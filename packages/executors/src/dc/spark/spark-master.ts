import { AppError } from '@celeriac/core'
import { z } from 'zod'
import { withoutCodeSecrets } from '../code-server.ts'
import { platformHttp, type PlatformHttp } from '../platform-http.ts'
import { masterStateSchema, type MasterState } from './master-state.ts'

const DEFAULT_WEB_PORT = '8080'
/** The REST server only starts Java classes. This one then starts Python. */
export const SUBMIT_CLASS = 'org.apache.spark.deploy.SparkSubmit'
/** `spark-submit` resolves these before it looks at the properties of its JVM. */
const EARLY_PROPERTY = /^spark\.(app\.name|jars(\..+)?|files|archives|submit\.pyFiles)$/
const OPENED_PACKAGES = [
  ...['lang', 'lang.invoke', 'lang.reflect', 'io', 'net', 'nio'].map((name) => `java.base/java.${name}`),
  ...['util', 'util.concurrent', 'util.concurrent.atomic'].map((name) => `java.base/java.${name}`),
  ...['nio.ch', 'nio.cs', 'security.action', 'util.calendar'].map((name) => `java.base/sun.${name}`),
  'java.base/jdk.internal.ref',
  'java.security.jgss/sun.security.krb5',
]
/**
 * Spark's `JavaModuleOptions`, which Java 17 needs and the REST server adds only from Spark 4. The first option lets
 * Java 8 ignore the others.
 */
const JAVA_OPTIONS = [
  '-XX:+IgnoreUnrecognizedVMOptions',
  ...OPENED_PACKAGES.map((name) => `--add-opens=${name}=ALL-UNNAMED`),
  '-Djdk.reflect.useDirectMethodHandle=false',
  '-Dio.netty.tryReflectionSetAccessible=true',
].join(' ')
const DRIVER_OPTIONS = 'spark.driver.extraJavaOptions'

const answerSchema = z.object({
  serverSparkVersion: z.string(),
  submissionId: z.string().nullish(),
  message: z.string().nullish(),
})

export interface Submission {
  readonly programUrl: string
  readonly argument: string
  readonly properties: Readonly<Record<string, string>>
}

/** The two HTTP interfaces of a standalone master: the REST server takes orders, and the web UI tells the state. */
export class SparkMaster {
  readonly #rest: PlatformHttp
  readonly #web: PlatformHttp
  #reading: Promise<MasterState> | null = null

  constructor({
    url,
    webUrl,
    token,
    caFile,
  }: {
    url: string
    webUrl?: string | undefined
    token?: string | undefined
    caFile?: string | undefined
  }) {
    const sameHost = Object.assign(new URL(url), { port: DEFAULT_WEB_PORT, pathname: '' }).href
    this.#rest = platformHttp({ name: 'the Spark master', url, token, caFile })
    this.#web = platformHttp({ name: "the Spark master's web UI", url: webUrl ?? sameHost, token, caFile })
  }

  get webUrl(): string {
    return this.#web.url
  }

  /** Jobs that ask at the same time share one request. */
  state(): Promise<MasterState> {
    return (this.#reading ??= this.#readState().finally(() => (this.#reading = null)))
  }

  /** Every answer names the version, also the one about a job that does not exist. */
  async version(): Promise<string> {
    return (await this.#order('GET', 'status/none')).serverSparkVersion
  }

  async create({ programUrl, argument, properties }: Submission): Promise<string> {
    const { url: master } = await this.state()
    const early = Object.entries(properties).filter(([key]) => EARLY_PROPERTY.test(key))
    const { submissionId, message } = await this.#order('POST', 'create', {
      action: 'CreateSubmissionRequest',
      clientSparkVersion: '',
      mainClass: SUBMIT_CLASS,
      appResource: programUrl,
      // Without --master the program would run in local mode, whatever the properties say, and succeed all the same.
      appArgs: [
        '--master',
        master,
        ...early.flatMap(([key, value]) => ['--conf', `${key}=${value}`]),
        '{{USER_JAR}}',
        argument,
      ],
      environmentVariables: { SPARK_ENV_LOADED: '1' },
      sparkProperties: {
        ...properties,
        [DRIVER_OPTIONS]: `${JAVA_OPTIONS} ${properties[DRIVER_OPTIONS] ?? ''}`.trim(),
        'spark.master': master,
        // Retries are the engine's business.
        'spark.driver.supervise': 'false',
      },
    })
    // A reading that began before this does not have the job.
    this.#reading = null
    if (submissionId) return submissionId
    throw new AppError(
      'EXECUTOR_PROTOCOL',
      `the Spark master refused the job: ${withoutCodeSecrets(message ?? '')}`,
    )
  }

  /** The Java stack of a job that a Spark worker could not start. */
  async failure(driverId: string): Promise<string> {
    return (await this.#order('GET', `status/${encodeURIComponent(driverId)}`)).message ?? ''
  }

  async kill(driverId: string): Promise<void> {
    await this.#order('POST', `kill/${encodeURIComponent(driverId)}`)
  }

  async #readState(): Promise<MasterState> {
    const state = (await this.#web.call('GET', '/json/')).json(masterStateSchema)
    if (state.status !== 'ALIVE') throw this.#notInCharge(state.status)
    return state
  }

  async #order(method: 'GET' | 'POST', action: string, body?: object): Promise<z.infer<typeof answerSchema>> {
    const answer = await this.#rest.call(method, `/v1/submissions/${action}`, body)
    if (answer.status !== 200) {
      const firstLine = /"message" ?: ?"(.*?)(?:\\n|",?$)/m.exec(answer.text)?.[1]
      throw answer.refusal(withoutCodeSecrets(firstLine ?? 'this does not look like its REST port'))
    }
    const parsed = answer.json(answerSchema)
    const standing = /Current state is not alive: (\w+)/.exec(parsed.message ?? '')?.[1]
    if (standing !== undefined) throw this.#notInCharge(standing)
    return parsed
  }

  #notInCharge(standing: string): AppError {
    return new AppError(
      'EXECUTOR_UNAVAILABLE',
      `the Spark master at ${this.#rest.url} is ${standing} and is not accepting requests`,
    )
  }
}
