/** Links a data set to a local file, which the platform then reads for every run. `linked-files.ts` is the scheduler's side. */
import type { Client } from '@celeriac/client'
import { datasetNameOf, type DatasetView } from '@celeriac/contracts/http'
import { defaultTeam } from '@celeriac/core'
import type { FileLink } from '@celeriac/scheduler'
import { randomUUID } from 'node:crypto'
import { existsSync, readdirSync, readFileSync, realpathSync, renameSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import type { RemoteFlags } from '../cli.ts'
import { readLocalServer } from '../client/admin-token-file.ts'
import { placeOf } from '../client/place.ts'
import type { Io } from '../io.ts'
import { uploadDataset } from './upload-dataset.ts'

/** The data directory, if the client is the admin of the embedded platform that runs in it. */
export async function findOwnDataDir(client: Client, flags: RemoteFlags): Promise<string | null> {
  const { dataDir } = await placeOf(flags)
  const origin = new URL(client.server).origin.replace('//localhost:', '//127.0.0.1:')
  const isLocal = existsSync(join(dataDir, 'pglite.lock')) && (await readLocalServer(dataDir)) === origin
  return isLocal && (await client.me()).kind === 'configured' ? realpathSync(dataDir) : null
}

/** The links of this data directory to the file that the path leads to now. */
export function listLinks(dataDir: string | null, file: string): FileLink[] {
  if (dataDir === null || !existsSync(dataDir) || !existsSync(file)) return []
  return readdirSync(dataDir)
    .filter((name) => /^link\.\d+\.json$/.test(name))
    .map((name) => JSON.parse(readFileSync(join(dataDir, name), 'utf8')) as FileLink)
    .filter(({ path, realPath }) => path === resolve(file) && realPath === realpathSync(file))
    .filter(({ home }) => home === realpathSync(dataDir))
}

interface LinkRequest {
  readonly client: Client
  readonly home: string
  readonly file: string
  readonly upload: unknown
}

export async function findLinked({
  client,
  home,
  file,
  upload,
}: LinkRequest): Promise<DatasetView | undefined> {
  for (const link of listLinks(home, file).filter((each) => isDeepStrictEqual(each.upload, upload))) {
    // Only a name of the caller's own team is found by the list.
    for (let cursor: string | undefined | null; cursor !== null;) {
      const page = await client.listDatasets({ own: true, limit: 200, cursor })
      const found = page.items.find((each) => isDeepStrictEqual(identify(each), link.dataset))
      if (found !== undefined) return found
      cursor = page.next_cursor
    }
  }
  return undefined
}

const identify = ({ id, name, team = defaultTeam }: DatasetView): FileLink['dataset'] => ({ id, name, team })

/** The link gets a data set of its own, read like `copy`, because other DAGs rely on that copy to stay as it is. */
export async function linkFile(request: LinkRequest, copy: DatasetView, io: Io): Promise<DatasetView> {
  const { client, home, file, upload } = request
  const name = `${datasetNameOf(file).slice(0, 180)}-linked-${randomUUID().slice(0, 6)}`
  const { id } = await uploadDataset(client, file, { name, optionsFrom: copy.id }, io)
  const dataset = await client.getDataset(id)
  const link: FileLink = {
    dataset: identify(dataset),
    path: resolve(file),
    realPath: realpathSync(file),
    home,
    upload,
  }
  const draft = join(home, `link.${id}.new`)
  writeFileSync(draft, JSON.stringify(link), { mode: 0o600 })
  renameSync(draft, join(home, `link.${id}.json`))
  return dataset
}
