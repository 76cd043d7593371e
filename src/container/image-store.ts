/** Chooses the image store for `troupe image`. A cluster in a container has its own, and all others share this machine's. */
import { CodedError } from '../base/errors.js'
import { openImageStore } from '../images/drivers/store.js'
import { containerOf } from '../local-clusters/container-record.js'
import { dataDirOf, knownClusters } from '../local-clusters/known-clusters.js'
import { find, registrationOf, runningClusters } from '../local-clusters/registry.js'
import { type ImageCommands, remoteImageStore } from '../local-clusters/socket/images.js'

/** Throws 'NotRunning' for a stopped cluster in a container, which would never see an image in this machine's store. */
export async function imageStoreOf(given: string | undefined): Promise<ImageCommands> {
  const name = given ?? (await defaultCluster())
  const running = await find(name)
  if (running ? !running.container : !containerOf(dataDirOf(name))) {
    if (
      given !== undefined &&
      !running &&
      !(await knownClusters()).some((cluster) => cluster.name === name) &&
      !process.env['TROUPE_CLUSTER']
    )
      throw new CodedError('NotRunning', `Cannot find cluster "${name}". See "troupe list"`)
    return openImageStore()
  }
  const { socket } = await registrationOf(name, 'its images are in its container, so start it with "troupe start"')
  if (given === undefined && name !== 'troupe') process.stderr.write(`Using the images of cluster "${name}"\n`)
  return remoteImageStore(socket)
}

/** "troupe", unless only other clusters are running. */
async function defaultCluster(): Promise<string> {
  const running = await runningClusters()
  const names = running.map(({ name }) => name)
  if (names.length === 0 || names.includes('troupe')) return 'troupe'
  if (running.length > 1 && running.some(({ container }) => container))
    throw new CodedError('InvalidOption', `The running clusters have different image stores. Choose one with --name: ${names.join(', ')}`)
  return names[0] ?? 'troupe'
}
