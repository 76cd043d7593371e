/** Starts the outside service of one job, and puts its address into that job's settings. */
import { routerAddresses } from '../../../base/cluster-names.js'
import { CodedError, messageOf } from '../../../base/errors.js'
import { readManifests } from '../../../cluster/handle/drivers/manifests.js'
import { runsInPods } from '../../operator/options.js'
import type { Settings } from '../../options.js'
import { serviceVariable, withAddress } from '../../service/address.js'
import { ServiceCommand } from './command.js'
import { ServiceProxy } from './proxy.js'

/** Throws 'StandInFailed'. The caller must close the result. */
export async function openService(words: readonly string[], settings: Settings): Promise<ServiceProxy> {
  const { resetTimeoutMs, signal = new AbortController().signal } = settings
  const proxy = new ServiceProxy(new ServiceCommand(words, resetTimeoutMs), runsInPods(settings) ? routerAddresses.host : '127.0.0.1')
  try {
    await proxy.open(signal)
    return proxy
  } catch (error) {
    await proxy.close()
    throw signal.aborted ? error : new CodedError('StandInFailed', messageOf(error))
  }
}

export async function settingsWithService(settings: Settings, { url, port }: ServiceProxy): Promise<Settings> {
  const { command, env, set, cluster, signal } = settings
  const manifests = await readManifests(settings.manifests ?? [], signal)
  const filled = withAddress(manifests, url)
  return {
    ...settings,
    ...withAddress({ command, set, env: { ...env, [serviceVariable]: url } }, url),
    // Otherwise the cluster reads the files itself, and its errors name them.
    ...(JSON.stringify(filled) !== JSON.stringify(manifests) && { manifests: filled }),
    ...(runsInPods(settings) && { cluster: { ...cluster, hostLoopbackPorts: [...(cluster?.hostLoopbackPorts ?? []), port] } }),
  } as Settings
}
