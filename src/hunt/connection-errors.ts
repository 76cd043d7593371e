/** Recognises an operator that tries to talk to its application, which simulated pods do not run. */
import type { Unstructured } from '../cluster/handle/kinds.js'
import type { Testbed } from './testbed.js'

const unreachable =
  /\bdial (tcp|udp)|no such host|connection refused|(failed to|could not|cannot|unable to) connect|ECONNREFUSED|ENOTFOUND|UnknownHost/i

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

type Logged = { readonly connectionErrors?: readonly string[] }

/** Times, addresses and request ids differ between repeats of a message. */
const withoutNumbers = (line: string): string => line.replace(/[\w-]+/g, (word) => (/\d/.test(word) ? '' : word))

/** A failed connection that the operator logged in this state, and in none of the `usual` ones. */
export function newConnectionError(usual: readonly Logged[], state: Logged): string | undefined {
  const known = new Set(usual.flatMap(({ connectionErrors = [] }) => connectionErrors).map(withoutNumbers))
  return state.connectionErrors?.findLast((line) => !known.has(withoutNumbers(line)))
}
