/** Recognises an operator that cannot reach its application, which simulated pods do not run, or that looks for a pod's API access. */

import type { Unstructured } from '../../cluster/threads/handle/kinds.js'
import { cutOffResources, type Dated, isAnswered, type Unanswered } from './cut-off.js'
import { runsInPods } from './operator/options.js'
import type { Testbed } from './testbed.js'

const unreachable =
  /\bdial (tcp|udp)|no such host|connection refused|(failed to|could not|cannot|unable to) connect|ECONNREFUSED|ENOTFOUND|EAI_AGAIN|ENETUNREACH|UnknownHost|Name or service not known|name resolution|network is unreachable/i

function addressesOf({ kind, metadata, spec, status }: Unstructured): (string | undefined)[] {
  if (kind === 'Pod') return [status?.podIP]
  if (kind !== 'Service' || metadata.name === 'kubernetes') return []
  return [`${metadata.name}.${metadata.namespace}`, `${metadata.name}:`, `lookup ${metadata.name}`, spec.clusterIP?.replace('None', '')]
}

/** The operator's last lines of output about a failed connection to a Service or pod. With real pods, those excuse nothing. */
export function connectionErrorsOf({ cluster, operator, observer }: Testbed): string[] {
  const errors = cluster.runtime.name === 'sim' ? operator.output.filter((line) => unreachable.test(line)) : []
  const addresses = errors.length > 0 ? ['.svc', ...(observer.objects() as Unstructured[]).flatMap(addressesOf)] : []
  return errors.filter((line) => addresses.some((address) => address && line.includes(address)))
}

/** A failure stays answered when its pod is deleted later. */
const answered = new WeakSet<Dated>()

/** The failed connections to addresses at which no stand-in has answered since. */
function unansweredConnections(testbed: Testbed): Dated[] {
  const { operator, observer, network } = testbed
  const errors = new Set(connectionErrorsOf(testbed))
  const logged = operator.lines.filter((line) => errors.has(line.text) && !answered.has(line))
  const addresses = (logged.length > 0 && network?.answeredAddresses()) || []
  for (const line of addresses.length > 0 ? logged : []) if (isAnswered(line, observer.objects(), addresses)) answered.add(line)
  return [...(network?.unansweredNames() ?? []), ...logged.filter((line) => !answered.has(line))]
}

export function unansweredOf(testbed: Testbed): Unanswered | undefined {
  const failures = unansweredConnections(testbed)
  return failures.length > 0 ? { cutOff: cutOffResources(failures, testbed.observer.objects(), testbed.observer.events) } : undefined
}

const hostAndPort = /[\w.-]+(:\d+)?/g

const commandLengthMax = 240

/** Each returns what to tell the user if the operator has failed to reach its application in one way. */
export const applicationAdvice = [connectionAdvice, execAdvice]

function execAdvice({ network, observer }: Testbed): string | undefined {
  const command = observer.secrets.mask(network?.unansweredExec() ?? '').replace(/\s+/g, ' ')
  if (!command) return undefined
  const half = commandLengthMax / 2
  const shown = command.length > commandLengthMax ? `${command.slice(0, half)} ... ${command.slice(-half)}` : command
  return `The operator ran ${JSON.stringify(shown)} in a simulated pod, where every command fails. Give it a result with --stand-ins.`
}

export function connectionAdvice(testbed: Testbed): string | undefined {
  const line = unansweredConnections(testbed).at(-1)?.text
  if (!line) return undefined
  const known = ['.svc', ...(testbed.observer.objects() as Unstructured[]).flatMap(addressesOf)]
  const words = [...(line.match(hostAndPort) ?? []), ...(line.match(/lookup [\w.-]+/g) ?? [])].filter((word) =>
    known.some((one) => one && word.includes(one)),
  )
  const address = (words.find((word) => word.includes(':')) ?? words[0])?.replace('lookup ', '')
  const ways = runsInPods(testbed.settings)
    ? 'run the pods for real with --runtime oci'
    : 'put a fixed reply or a local server behind the pods with --stand-ins, or run everything for real with --chart and --runtime oci'
  return testbed.observer.secrets.mask(
    `The operator cannot reach its application${address ? ` at ${address}` : ''}, because pods are simulated and nothing answers there. To test what it does after that call, ${ways}.`,
  )
}

type Logged = { readonly connectionErrors?: readonly string[] }

/** A long line has been cut, at a place that depends on the lengths of its numbers. */
const comparedLengthMax = 1_000

/** Times, addresses and request ids differ between repeats of a message. */
const withoutNumbers = (line: string): string =>
  line.replace(/[\w-]+/g, (word) => (/\d/.test(word) ? '' : word)).slice(0, comparedLengthMax)

/** A failed connection that the operator logged in this state, and in none of the `usual` ones. */
export function newConnectionError(usual: readonly Logged[], state: Logged): string | undefined {
  const known = new Set(usual.flatMap(({ connectionErrors = [] }) => connectionErrors).map(withoutNumbers))
  return state.connectionErrors?.findLast((line) => !known.has(withoutNumbers(line)))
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
