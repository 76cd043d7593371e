/** Starts the mock of an outside service for one of a hunt's parallel clusters, and puts its address into that cluster's settings. */
import { routerAddresses } from '../../../../base/cluster-names.js'
import { CodedError, messageOf } from '../../../../base/errors.js'
import { readManifests } from '../../../../cluster/threads/handle/drivers/manifests.js'
import { runsInPods } from '../../operator/options.js'
import type { Settings } from '../../options.js'
import { serviceVariable, withAddress } from '../../service/address.js'
import { ServiceCommand } from './command.js'
import { ServiceProxy } from './proxy.js'

/** Starts the service and a proxy in front of it. The caller must close the proxy. Throws 'StandInFailed'. */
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
    // The manifests are replaced only if they contain the address. Otherwise the cluster reads the files itself, and its errors name them.
    ...(JSON.stringify(filled) !== JSON.stringify(manifests) && { manifests: filled }),
    ...(runsInPods(settings) && { cluster: { ...cluster, hostLoopbackPorts: [...(cluster?.hostLoopbackPorts ?? []), port] } }),
  } as Settings
}
