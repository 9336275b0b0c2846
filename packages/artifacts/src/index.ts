export { artifactFile, type ArtifactFile } from './artifact-file.ts'
export {
  artifactLayout,
  type ArtifactLayout,
  type AttemptKey,
  fileUrlOf,
  isBelow,
  pathOf,
} from './artifact-layout.ts'
export { artifactRootUrl } from './artifact-root.ts'
export {
  datasetsDirectory,
  guard,
  type IncomingFile,
  incomingPrefix,
  receiveFile,
  type WrittenFile,
} from './dataset-files.ts'
export { deploymentArchive, findDeploymentFiles } from './deployment-archive.ts'
export { type JobFile, JobFolder } from './job-folder.ts'
export { attemptTag, createLogWriter, type LogWriter, type LogWriterOptions } from './logs/log-writer.ts'
export {
  type LogPage,
  type LogPageQuery,
  type LogTail,
  readLogPage,
  readLogTail,
} from './logs/read-log-page.ts'
export { readSidecar } from './read-sidecar.ts'
export { artifactStoreCommand, ensureStoreId, readStoreId } from './store-id.ts'
export { tarArchive, type TarEntry } from './tar-archive.ts'
