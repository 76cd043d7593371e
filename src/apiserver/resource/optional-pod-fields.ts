/**
 * Drops Pod fields whose feature is disabled, unless the old object already used them (pkg/api/pod util.go). A feature counts as enabled
 * when its API version is served.
 */
import type { Kind } from '../../api/kind.js'
import { allContainers } from '../../api/kinds/core/containers.js'
import type { KubeObject } from '../../api/meta/object.js'
import { podTemplateIn } from '../../api/meta/pod-template.js'
import type { Registry } from '../../api/registry.js'
import type { Pod, PodSpec } from '../../api/types/core-v1.js'

interface Optional {
  /** Serving any one of these versions enables the field. */
  readonly servedBy: readonly { readonly group: string; readonly version: string }[]
  readonly isIn: (spec: PodSpec) => boolean
  readonly drop: (spec: PodSpec) => void
}

const certificates = { group: 'certificates.k8s.io', version: 'v1beta1' }
const projections = (spec: PodSpec) => (spec.volumes ?? []).flatMap(({ projected }) => projected?.sources ?? [])

/** A projected volume source. Dropping it leaves an empty source. */
const projection = (name: 'clusterTrustBundle' | 'podCertificate', ...servedBy: Optional['servedBy']): Optional => ({
  servedBy,
  isIn: (spec) => projections(spec).some((source) => source[name] !== undefined),
  drop(spec) {
    for (const source of projections(spec)) delete source[name]
  },
})

const optionals: readonly Optional[] = [
  {
    servedBy: [{ group: 'scheduling.k8s.io', version: 'v1alpha2' }],
    isIn: ({ schedulingGroup }) => schedulingGroup !== undefined,
    drop(spec) {
      delete spec.schedulingGroup
    },
  },
  {
    // No API version enables the ContainerStopSignals feature.
    servedBy: [],
    isIn: (spec) => allContainers(spec).some(({ lifecycle }) => lifecycle?.stopSignal !== undefined),
    drop(spec) {
      for (const container of allContainers(spec)) {
        delete container.lifecycle?.stopSignal
        if (container.lifecycle && Object.keys(container.lifecycle).length === 0) delete container.lifecycle
      }
    },
  },
  projection('clusterTrustBundle', certificates, { ...certificates, version: 'v1alpha1' }),
  projection('podCertificate', certificates),
]

export function dropOptionalPodFields(registry: Registry, kind: Kind, object: KubeObject, old?: KubeObject): void {
  const spec = podSpecIn(kind, object)
  if (!spec) return
  const before = old && podSpecIn(kind, old)
  for (const { servedBy, isIn, drop } of optionals)
    if (isIn(spec) && !servedBy.some((version) => registry.serves(version)) && !(before && isIn(before))) drop(spec)
}

function podSpecIn(kind: Kind, object: KubeObject): PodSpec | undefined {
  return kind.group === '' && kind.plural === 'pods' ? (object as Pod).spec : podTemplateIn(kind)?.(object)?.spec
}
