/** Keeps /var/log/containers: one symbolic link for each container's log, whose name tells log shippers the pod and the container. */
import { logLinksOf, podLogsOf, podLogsPath } from '../../../base/node-layout.js'
import type { Container, RuntimeState } from '../runtime/runtime.js'
import { runsContainers } from './config.js'
import type { KubeletParts } from './parts.js'

type Parts = Pick<KubeletParts, 'config' | 'volumes'>
type Logged = Pick<Container, 'id' | 'name' | 'logPath'>

const fileNameMax = 255

/** pkg/kubelet/kuberuntime/legacy.go logSymlink. */
function linkName({ id, name, logPath }: Logged): string {
  const [namespace, pod] = logPath.split('/').at(-3)?.split('_') ?? []
  return `${`${pod}_${namespace}_${name}-${id}`.slice(0, fileNameMax - '.log'.length)}.log`
}

/** The link's target is the path on the node, so it resolves only in a container that mounts /var/log/pods there. */
export async function linkLog({ config, volumes }: Parts, container: Logged): Promise<void> {
  if (!runsContainers(config)) return
  const target = podLogsPath + container.logPath.slice(podLogsOf(config.directory).length)
  await volumes.link(`${logLinksOf(config.directory)}/${linkName(container)}`, target)
}

/** Makes the links match the containers that `list` returns, and passes its result on. */
export async function synchronizeLogLinks(parts: Parts, list: () => Promise<RuntimeState>): Promise<RuntimeState> {
  if (!runsContainers(parts.config)) return list()
  const directory = logLinksOf(parts.config.directory)
  // Read first, or the link of a container that starts meanwhile would count as stale.
  const stale = new Set(await parts.volumes.list(directory))
  const found = await list()
  const missing = found.containers.filter((container) => !stale.delete(linkName(container)) && container.state.type !== 'created')
  await Promise.allSettled([...stale].map((name) => parts.volumes.remove(`${directory}/${name}`)))
  await Promise.allSettled(missing.map((container) => linkLog(parts, container)))
  return found
}
