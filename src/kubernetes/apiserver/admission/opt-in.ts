/** Small admission plugins that run only if --enable-admission-plugins names them (plugin/pkg/admission). */

import { getOwn } from '../../../base/records.js'
import { allContainers, containersOf } from '../../api/kinds/core/containers.js'
import type { KubeObject } from '../../api/meta/object.js'
import { internalError, notFound } from '../../api/meta/status.js'
import type { Pod, PodSpec, Service } from '../../api/types/core-v1.js'
import { isExtendedResource } from '../../api/validation/core/resources.js'
import { field, notSupported } from '../../api/validation/field-path.js'
import type { Attributes } from './attributes.js'
import { forbiddenBy, isAbout } from './forbidden-by.js'
import type { AdmissionContext, AdmissionPlugin } from './plugin.js'

const namespaces = { group: '', resource: 'namespaces' }

/** The spec of the Pod that the request creates or updates. */
const podSpecOf = (attributes: Attributes): PodSpec | undefined =>
  isAbout(attributes, '', 'pods') ? (attributes.object as Pod | undefined)?.spec : undefined

async function namespaceOf({ namespace }: Attributes, { lookup }: AdmissionContext): Promise<KubeObject> {
  if (!lookup.get(namespaces, '', namespace)) await lookup.refresh()
  const found = lookup.get(namespaces, '', namespace)
  if (!found) throw notFound(namespaces, namespace)
  return found
}

export const alwaysAdmit: AdmissionPlugin = { name: 'AlwaysAdmit' }

export const namespaceExists: AdmissionPlugin = {
  name: 'NamespaceExists',
  async validate(attributes, context) {
    if (attributes.kind.namespaced && attributes.namespace !== '') await namespaceOf(attributes, context)
  },
}

export const limitAntiAffinityTopology: AdmissionPlugin = {
  name: 'LimitPodHardAntiAffinityTopology',
  validate(attributes) {
    const hostname = 'kubernetes.io/hostname'
    const terms = podSpecOf(attributes)?.affinity?.podAntiAffinity?.requiredDuringSchedulingIgnoredDuringExecution ?? []
    for (const { topologyKey } of terms)
      if (topologyKey !== hostname)
        throw forbiddenBy(
          attributes,
          `affinity.PodAntiAffinity.RequiredDuringScheduling has TopologyKey ${topologyKey} but only key ${hostname} is allowed`,
        )
  },
}

export const alwaysPullImages: AdmissionPlugin = {
  name: 'AlwaysPullImages',
  admit(attributes) {
    const spec = specWithNewImage(attributes)
    if (!spec) return
    for (const container of allContainers(spec)) container.imagePullPolicy = 'Always'
    for (const { image } of spec.volumes ?? []) if (image) image.pullPolicy = 'Always'
  },
  // A webhook may have changed a policy since.
  validate(attributes) {
    const spec = specWithNewImage(attributes)
    if (!spec) return
    const root = field('spec')
    const policies = [
      ...containersOf(spec, root).map(({ container, path }) => [path.child('imagePullPolicy'), container.imagePullPolicy] as const),
      ...(spec.volumes ?? []).flatMap(({ image }, i) =>
        image ? [[root.child('volumes').index(i).child('image').child('pullPolicy'), image.pullPolicy] as const] : [],
      ),
    ]
    for (const [path, policy] of policies)
      if (policy !== 'Always') throw forbiddenBy(attributes, `${path.text}: ${notSupported(path, policy, ['Always']).detail}`)
  },
}

/** Undefined for an update that adds no image, because the pull policy of an existing Pod is immutable. */
function specWithNewImage(attributes: Attributes): PodSpec | undefined {
  const spec = podSpecOf(attributes)
  const before = spec && (attributes.old as Pod | undefined)?.spec
  if (!before) return spec
  const images = new Set(allContainers(before).map(({ image }) => image))
  return allContainers(spec).every(({ image }) => images.has(image)) ? undefined : spec
}

export const podNodeSelector: AdmissionPlugin = {
  name: 'PodNodeSelector',
  async admit(attributes, context) {
    const spec = podSpecOf(attributes)
    const labels = await requiredNodeLabels(attributes, context)
    if (spec && labels.length > 0) spec.nodeSelector = { ...Object.fromEntries(labels), ...spec.nodeSelector }
  },
  validate: async (attributes, context) => void (await requiredNodeLabels(attributes, context)),
}

/** The labels in the namespace's node-selector annotation. Throws 403 if a new Pod selects another value for one of them. */
async function requiredNodeLabels(attributes: Attributes, context: AdmissionContext): Promise<(readonly [string, string])[]> {
  const spec = podSpecOf(attributes)
  if (!spec || attributes.operation !== 'CREATE') return []
  const selector = (await namespaceOf(attributes, context)).metadata.annotations?.['scheduler.alpha.kubernetes.io/node-selector']
  return (selector ? selector.split(',') : []).map((pair) => {
    const [key = '', value, ...rest] = pair.split('=').map((part) => part.trim())
    if (value === undefined || rest.length > 0) throw internalError(`invalid selector: [${pair}]`)
    if ((getOwn(spec.nodeSelector, key) ?? value) !== value)
      throw forbiddenBy(attributes, 'pod node label selector conflicts with its namespace node label selector')
    return [key, value]
  })
}

export const extendedResourceToleration: AdmissionPlugin = {
  name: 'ExtendedResourceToleration',
  admit(attributes) {
    const spec = podSpecOf(attributes)
    if (!spec) return
    const requested = allContainers(spec).flatMap(({ resources }) => Object.keys(resources?.requests ?? {}))
    const tolerations = spec.tolerations ?? []
    const tolerated = new Set(
      tolerations.filter(({ operator, effect }) => operator === 'Exists' && effect === 'NoSchedule').map(({ key }) => key),
    )
    const missing = [...new Set(requested)].filter((key) => isExtendedResource(key) && !tolerated.has(key)).sort()
    if (missing.length > 0)
      spec.tolerations = [...tolerations, ...missing.map((key) => ({ key, operator: 'Exists', effect: 'NoSchedule' }) as const)]
  },
}

export const denyServiceExternalIps: AdmissionPlugin = {
  name: 'DenyServiceExternalIPs',
  validate(attributes) {
    if (!isAbout(attributes, '', 'services')) return
    const [wanted, existing] = [attributes.object, attributes.old].map((service) => (service as Service | undefined)?.spec?.externalIPs)
    const allowed = new Set(existing)
    if (wanted?.some((ip) => !allowed.has(ip))) throw forbiddenBy(attributes, 'Use of external IPs is denied by admission control')
  },
}
