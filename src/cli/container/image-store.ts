/** Chooses the images that `troupe image` and `kind load` work on: a cluster's, or those that this machine's clusters share. */
import { CodedError } from '../../base/errors.js'
import { peekState } from '../../cluster/threads/drivers/data-dir.js'
import { contentOf } from '../../cluster/threads/drivers/delete-data-dir.js'
import type { StoreChoice } from '../../kubernetes/images/advice.js'
import { openImageStore } from '../../kubernetes/images/drivers/store.js'
import { containerOf } from '../local-clusters/container-record.js'
import { dataDirOf } from '../local-clusters/known-clusters.js'
import { find, registrationOf, runningClusters } from '../local-clusters/registry.js'
import { type ImageCommands, remoteImageStore } from '../local-clusters/socket/images.js'

export interface ChosenStore {
  readonly store: ImageCommands
  /** Undefined for the shared images. */
  readonly cluster: string | undefined
}

/**
 * Without a name, a command that adds images changes no cluster on this machine but a running "troupe", because any other may be another
 * job's. Throws 'NotRunning' for an unknown cluster, and for a stopped one in a container, which would never see this machine's store.
 */
export async function imageStoreOf({ name: given, shared }: StoreChoice, purpose: 'add' | 'manage'): Promise<ChosenStore> {
  const sharedStore = (): ChosenStore => ({ store: openImageStore(), cluster: undefined })
  if (shared) return sharedStore()
  const name = given ?? (await defaultCluster())
  const running = await find(name)
  const dataDir = running?.dataDir ?? dataDirOf(name)
  const chosen = (store: ImageCommands): ChosenStore => {
    if (given === undefined && name !== 'troupe') process.stderr.write(`Using the images of cluster "${name}"\n`)
    return { store, cluster: name }
  }
  if (running ? running.container : containerOf(dataDir)) {
    const { socket } = await registrationOf(name, 'its images are in its container, so start it with "troupe start"')
    return chosen(remoteImageStore(socket))
  }
  if (contentOf(dataDir) !== 'cluster') {
    if (given === undefined || process.env['TROUPE_CLUSTER']) return sharedStore()
    throw new CodedError('NotRunning', `Cannot find cluster "${name}". See "troupe list", or use --shared for the images of all clusters`)
  }
  const isRunningDefault = name === 'troupe' && running !== undefined && peekState(dataDir)['runtime'] === 'oci'
  if (given === undefined && purpose === 'add' && !isRunningDefault) return sharedStore()
  return chosen(openImageStore({ dataDir }))
}

/** "troupe", unless only one other cluster is running. */
async function defaultCluster(): Promise<string> {
  const running = await runningClusters()
  const names = running.map(({ name }) => name)
  if (names.includes('troupe')) return 'troupe'
  if (running.length > 1 && running.some(({ container }) => container))
    throw new CodedError('InvalidOption', `The running clusters have different image stores. Choose one with --name: ${names.join(', ')}`)
  const [only, another] = running
  // A temporary cluster on this machine belongs to the command that started it.
  const isCandidate = only !== undefined && another === undefined && (only.container || !only.ephemeral)
  return isCandidate ? only.name : 'troupe'
}
