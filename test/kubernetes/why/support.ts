/** Helpers for the tests of `why` on a simulated cluster. */

import { sleep } from '../../../src/base/clock.js'
import type { ResourceType } from '../../../src/kubernetes/client/resources.js'
import { formatExplanation } from '../../../src/kubernetes/why/format.js'
import type { Loose } from '../../support/resource-harness.js'
import { podOf, type Tools } from '../../support/simulated-cluster.js'

export const wait = ({ hand }: Tools, seconds: number): Promise<void> => sleep(hand.context.clock, seconds * 1000)

export const patch = ({ client }: Tools, resource: ResourceType, name: string, body: Loose, options: Loose = {}): Promise<Loose> =>
  client.patch(resource, name, 'merge', body, { ...(resource.namespaced && { namespace: 'default' }), ...options })

/** A Deployment, StatefulSet or DaemonSet whose pods have the label app=NAME. */
export function workloadOf(name: string, spec: Loose = {}, container: Loose = {}, podSpec: Loose = {}): Loose {
  const labels = { app: name }
  return {
    metadata: { name },
    spec: { selector: { matchLabels: labels }, template: { ...podOf(name, container, podSpec), metadata: { labels } }, ...spec },
  }
}

const pathOf = ({ blockers: [first] = [] }) => (first ? [`${first.object.kind}:${first.reason}`, ...pathOf(first)] : [])

/** Checks the state and the path to the first root cause, as in 'stuck Pod:Unschedulable Node:Cordoned', and the text. */
export async function check(t, { hand }, object, expected, text = '', options = {}) {
  const explanation = await hand.why(object, options)
  const printed = formatExplanation(explanation)
  t.equal([...(explanation.stuck ? ['stuck'] : []), ...pathOf(explanation)].join(' '), expected, object, { printed })
  if (text) t.match(printed, text)
}
