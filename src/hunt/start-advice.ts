/** Recognises two common reasons why a run without faults gets nowhere: a pod is refused, or the operator works only inside a pod. */
import { refusalsIn } from '../checks/set-up.js'
import type { Unstructured } from '../cluster/handle/kinds.js'
import { apiCallOptions, apiServersOf } from './api-servers.js'
import { runsInPods } from './operator/options.js'
import { eventsIn } from './operator/set-up-jobs.js'
import type { Testbed } from './testbed.js'

const refusalsMax = 3

/** One line for each workload that lacks a pod because the API server refused it. Only an Event of the workload reports that. */
export function refusedPods({ observer }: Pick<Testbed, 'observer'>): string[] {
  const objects = observer.objects() as Unstructured[]
  const lines = refusalsIn(eventsIn(observer)).flatMap(({ involvedObject, message = '' }) => {
    const owner = objects.find(({ metadata }) => metadata.uid === involvedObject.uid)
    if (!owner || owner.metadata.deletionTimestamp || owner.spec?.replicas <= (owner.status?.replicas ?? 0)) return []
    const { kind, name } = owner.metadata.ownerReferences?.find((one) => one.kind === 'Deployment') ?? {
      ...owner.metadata,
      kind: owner.kind,
    }
    return observer.secrets.mask(`${kind} ${owner.metadata.namespace}/${name} cannot create its pods: ${message}`)
  })
  return lines.length > refusalsMax
    ? [...lines.slice(0, refusalsMax), `${lines.length - refusalsMax} more workloads cannot either.`]
    : lines
}

/** The reasons, if the operator creates pods itself and one was refused in this run. */
export async function refusedRequests({
  system,
  observer,
  operator,
}: Pick<Testbed, 'system' | 'observer' | 'operator'>): Promise<string[]> {
  if (!['create pods', 'patch pods'].some((label) => operator.forbidden.has(label))) return []
  // A server that a chaos plan has stopped has nothing to add.
  const lists = apiServersOf(system).map((server) => server.call('recentFailures', { kind: 'request' }, apiCallOptions).catch(() => []))
  const latest = (await Promise.all(lists)).flat().slice(-refusalsMax)
  return latest.map(({ text }) => `Refused: ${observer.secrets.mask(text)}`)
}

/** What client libraries print when they look for the API server's address in a pod's environment. */
const noAddress = [
  // client-go, and hand-written clients.
  /KUBERNETES_(SERVICE_(HOST|PORT)|PORT)\b|unable to load in-cluster config/i,
  // Python and Ruby.
  /Service host\/port is not set|Service token file does not exist/,
  // Java names no cause, so this is a frame of its stack trace.
  /io\.kubernetes\.client\.util\.ClientBuilder\.cluster\(/,
  // Rust, with Display and with Debug.
  /failed to read an incluster environment variable|ReadEnvironmentVariable\(NotPresent\)/,
  // Node.js.
  /https:\/\/undefined:undefined/,
]
/** An operator that has connected through $KUBECONFIG may still need a pod's files, such as the one with its namespace. */
const noFile = [/\/run\/secrets\/kubernetes\.io\/serviceaccount/, /not running in-cluster|namespace not found for current environment/]

/** Many operators log these errors and then fall back to $KUBECONFIG. So they count only if it has not got going, or has just exited. */
export function inClusterAdvice({ settings, operator }: Testbed, hasExited = false): string | undefined {
  if (settings.inCluster || runsInPods(settings)) return undefined
  const matches = (patterns: readonly RegExp[]) => (line: string) => patterns.some((pattern) => pattern.test(line))
  const isStuck = !operator.hasWatched && !operator.isConnected && operator.output.some(matches([...noAddress, ...noFile]))
  const hasFailed = hasExited && operator.output.slice(-20).some(matches(noFile))
  return isStuck || hasFailed
    ? "The operator's output suggests that it expects to run in a pod. Add --in-cluster to give it a pod's variables and service account files."
    : undefined
}
