/** Finds the Service that a host name resolves to in the cluster's DNS, or the Service that an unknown name may have meant. */
import { apiServerNames } from '../../../../base/cluster-names.js'
import { distance } from '../../../../base/nearest.js'
import type { StatefulSet } from '../../../api/types/apps-v1.js'
import type { Service } from '../../../api/types/core-v1.js'
import type { ObjectName } from '../../explanation.js'
import type { Candidate } from '../link.js'
import { fitsReference, nearestNames, nearestObjects } from '../nearest.js'
import { objectText } from '../resolve.js'
import { nameOf } from '../sites.js'
import { isHeadless, nodesServing } from './delivery.js'
import { type Mention, mentionsOf } from './mentions.js'
import { blocksIf, isSame, type Network, type Problem, selects, serviceType } from './network.js'
import type { PodGroup } from './pod-groups.js'

/** One interpretation of a host name. For example, `a.b` can be the pod a of the Service b, or the Service a in the namespace b. */
export interface Reading {
  readonly service: ObjectName
  /** The pod's name, if the host name is read as POD.SERVICE. */
  readonly pod?: string | undefined
  /** Whether the name can only be an in-cluster name. */
  readonly isInternal: boolean
  /** Set to the host name's suffix if that is a misspelling of svc.cluster.local. */
  readonly wrongEnding?: string
}

const fullEnding = 'svc.cluster.local'

/** The Services that `host` could name for a pod in the namespace `home`, in the order of the pod's DNS search domains. */
export function readingsOf(host: string, home: string): Reading[] {
  const labels = host.replace(/\.$/, '').split('.')
  const reading = (pod: string | undefined, name = '', namespace = home, isInternal = true): Reading[] =>
    `${name}${namespace}`.includes('*') ? [] : [{ service: { ...serviceType, namespace, name }, pod, isInternal }]
  const [first = '', second = '', third = ''] = labels
  if (labels.length === 1) return reading(undefined, first)
  for (const count of [2, 3]) {
    const ending = labels.slice(count).join('.')
    const found = count === 2 ? reading(undefined, first, second) : reading(first, second, third)
    if (ending === 'svc' || ending === fullEnding) return found
    // A similar suffix such as cluster2.local may be another cluster domain, and names under pod.cluster.local are not Services.
    const isMisspelled = ending === 'cluster.local' || (!/\d|-|^pod/.test(ending) && distance(ending, fullEnding) <= 2)
    if (isMisspelled && !labels.slice(0, count).some((one) => one === 'svc' || one === 'pod') && labels[count + 1] !== 'svc')
      return found.map((one) => ({ ...one, wrongEnding: ending }))
  }
  if (labels.slice(1).join('.') === fullEnding) return reading(undefined, first).map((one) => ({ ...one, wrongEnding: fullEnding }))
  if (labels.length === 2) return [...reading(first, second, home, false), ...reading(undefined, first, second, false)]
  return labels.length === 3 ? reading(first, second, third, false) : []
}

const isOrdinalName = (pod: string): boolean => /-\d+$|\*/.test(pod)

export async function lookUp(network: Network, host: string, home: string): Promise<(Reading & { readonly found: Service }) | undefined> {
  for (const reading of readingsOf(host, home)) {
    const found = await network.service(reading.service.namespace, reading.service.name)
    // Do not read docker.io as the pod docker of a Service named io.
    const isPlausible =
      !reading.pod || reading.isInternal || isOrdinalName(reading.pod) || (found && isHeadless(found) && !host.match(/\.\w{2,3}$/))
    if (found && isPlausible) return { ...reading, found }
  }
  return undefined
}

/** Returns the wanted Service and the problem for a host that `lookUp` does not find, or undefined if the host may well be external. */
export async function unknownHost(network: Network, client: PodGroup, mention: Mention): Promise<[ObjectName, Problem] | undefined> {
  const home = client.object.namespace
  if (apiServerNames.includes(mention.host) || mention.host.startsWith('kube-dns.kube-system')) return undefined
  for (const { service: wanted, pod, isInternal } of readingsOf(mention.host, home)) {
    const neighbours = await network.services(wanted.namespace)
    if (!neighbours || (pod && !isInternal && !isOrdinalName(pod))) continue
    const port = mention.port ?? mention.defaultPort
    const suggest = (): Promise<Candidate[]> => nearestObjects(network.view, wanted, fitsReference(wanted, { port: mention.port }))
    const near = await network.cached(`near ${wanted.namespace}/${wanted.name}:${mention.port}`, suggest)
    const isLocal = isInternal || neighbours.length > 0
    const nearest: Candidate[] = []
    let isMistake = false
    for (const candidate of near) {
      const service = await network.service(candidate.object.namespace, candidate.object.name)
      const hasPort = service?.spec?.ports?.some((one) => one.port === port) === true
      if (!service || (!isLocal && !candidate.isClose && !(hasPort && port !== 80 && port !== 443))) continue
      nearest.push(candidate)
      const fits = (port === undefined ? isSlip(wanted.name, service.metadata.name) : hasPort) && !selects(service, client)
      // Manifests often get their namespace from the command line but spell it out in host names. So in a partial view, a Service of that
      // name in another namespace is no sign of a mistake.
      const isMoved = candidate.differs === 'namespace' && !network.isPartial && isInternal
      const isAlike = candidate.differs === 'name' && (!network.isPartial || isSlip(wanted.name, service.metadata.name))
      isMistake ||= (candidate.isClose && (port === undefined || hasPort)) || (fits && isMoved)
      isMistake ||= (candidate.isClose || (fits && isAlike)) && (await isUnused(network, service))
    }
    const isExpected = mention.isSure && isInternal && (!network.isPartial || wanted.namespace === home)
    if (!isMistake && !isExpected && !(mention.isSure && nearest.length > 0)) continue
    const isCertain = isMistake && mention.isSure && !client.pod.spec?.dnsConfig?.searches?.length
    const problem = `there is no ${objectText(wanted, home)}`
    return [wanted, { reason: 'UnknownHost', problem, effect: blocksIf(isCertain), nearest }]
  }
  return undefined
}

const isSlip = (wanted: string, name: string): boolean => wanted !== name && distance(wanted, name) <= 2

/** Whether no workload in the Service's namespace is configured with the Service's host name. The Service's own pods do not count. */
async function isUnused(network: Network, service: Service): Promise<boolean> {
  const name = nameOf(serviceType, service)
  const used = await network.cached(`named ${name.namespace}`, async () => {
    const found: ObjectName[] = []
    for (const group of (await network.groups(name.namespace, 'hint')) ?? [])
      for (const { host } of await mentionsOf(network, group)) {
        const reading = await lookUp(network, host, name.namespace)
        if (reading && !selects(reading.found, group)) found.push(reading.service)
      }
    return found
  })
  return !used.some((one) => isSame(one, name))
}

/**
 * Returns why the name POD.SERVICE has no DNS record, if a reason is found. A pod has such a record while it is an endpoint of the Service
 * that its `spec.subdomain` names.
 */
export async function unknownPod(network: Network, service: Service, pod: string, home: string): Promise<Problem | undefined> {
  const name = nameOf(serviceType, service)
  const backends = await network.backends(service)
  const sets = backends.filter(({ object }) => object.kind === 'StatefulSet')
  const stem = pod.replace(/-[\d*]+$/, '')
  const group = sets.find(({ object }) => object.name === stem)
  const unknown = (problem: string, isCertain: boolean, more: Partial<Problem> = {}): Problem => ({
    reason: 'UnknownHost',
    problem,
    effect: blocksIf(isCertain),
    ...more,
  })
  if (!group) {
    if (sets.length === 0 || sets.length < backends.length || pod.includes('*') || /^[\d-]+$/.test(pod)) return undefined
    const names = sets.map((one) => one.pod.metadata.name)
    const [similar] = nearestNames(pod, names)
    const text = similar ? `the nearest is ${similar.name}` : `it has ${names[0]}`
    return unknown(`${objectText(name, home)} has no pod ${pod}`, true, {
      nearest: [{ object: name, differs: 'member', text, isClose: false }],
    })
  }
  const { serviceName, replicas = 1, ordinals } = (group.workload as StatefulSet).spec ?? {}
  const set = objectText(group.object, home)
  if (serviceName !== name.name) {
    const fault = { object: group.object, path: ['spec', 'serviceName'] }
    return unknown(`spec.serviceName of ${set} is ${serviceName || 'empty'}, so its pods have no names below ${name.name}`, true, { fault })
  }
  if (!isHeadless(service))
    return unknown(`${objectText(name, home)} is not headless, so its pods may have no names`, false, {
      fault: { object: name, path: ['spec', 'clusterIP'] },
    })
  // A list of peers often names more pods than there are replicas, so this is only a note.
  const index = Number(pod.slice(stem.length + 1)) - (ordinals?.start ?? 0)
  if (index < 0 || index >= replicas) return unknown(`${set} has no pod ${pod}: its spec.replicas is ${replicas}`, false)
  const own = sets.filter((one) => one.running.length > 0 && one.pod.metadata.name === pod)
  if (own.length === 0 || nodesServing(service, own).size > 0) return undefined
  return unknown(`Pod ${pod} has no name until it is ready, because ${objectText(name, home)} lacks publishNotReadyAddresses`, false, {
    fault: { object: name, path: ['spec', 'publishNotReadyAddresses'] },
  })
}
