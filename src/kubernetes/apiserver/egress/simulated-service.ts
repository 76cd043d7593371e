/**
 * Stands in for the servers of simulated pods (the `sim` runtime). Such a pod is Ready although nothing listens in it, so a webhook or an
 * aggregated API behind it would otherwise block requests and namespace deletion for as long as its chart is installed.
 */
import type { Service } from '../../api/types/core-v1.js'
import type { Lookup } from '../watch-cache/lookup.js'
import { type ServicePort, slicesOf } from './service-address.js'

const services = { group: '', resource: 'services' }
const nodes = { group: '', resource: 'nodes' }

/** Whether the Service has the port and ready endpoints, and all of them are pods on simulated nodes. */
export function isSimulatedService(lookup: Lookup, { namespace, name, port }: ServicePort): boolean {
  if (!lookup.get<Service>(services, namespace, name)?.spec?.ports?.some((one) => one.port === port)) return false
  const ready = slicesOf(lookup, namespace, name)
    .flatMap(({ endpoints }) => endpoints ?? [])
    .filter(({ conditions }) => conditions?.ready !== false)
  const levelOf = (node = '') => lookup.get(nodes, '', node)?.metadata.annotations?.['troupe.dev/runtime-level']
  return ready.length > 0 && ready.every(({ targetRef, nodeName }) => targetRef?.kind === 'Pod' && levelOf(nodeName) === 'simulated')
}

interface ReviewRequest {
  readonly uid: string
  readonly desiredAPIVersion?: string
  readonly objects?: readonly object[]
}

/** Admission allows the request unchanged, with a warning. Conversion changes only the apiVersion, like the strategy None. */
export function simulatedReviewResponse({ kind, request }: Readonly<Record<string, unknown>>, { namespace, name }: ServicePort): object {
  const { uid, desiredAPIVersion, objects = [] } = request as ReviewRequest
  const response =
    kind === 'ConversionReview'
      ? { result: { status: 'Success' }, convertedObjects: objects.map((object) => ({ ...object, apiVersion: desiredAPIVersion })) }
      : { allowed: true, warnings: [`the webhook at ${name}.${namespace}.svc was skipped, because its pods are simulated`] }
  return { uid, ...response }
}
