/** Chooses one custom resource among a project's samples, with the objects that it needs. */
import type { Unstructured } from '../../../cluster/threads/handle/kinds.js'

export interface SampleFile {
  readonly path: string
  readonly objects: readonly Unstructured[]
  /** Whether a kustomization names it as a resource. */
  readonly isListed: boolean
}

export interface Candidate {
  readonly file: SampleFile
  readonly object: Unstructured
  readonly isStorageVersion: boolean
}

export const hasSpec = ({ spec }: Unstructured): boolean => Object.keys(spec ?? {}).length > 0
/** Whether a sample may bring this object along. That leaves out what installs an operator, such as CRDs and webhooks. */
const maySupportSample = ({ apiVersion }: Unstructured): boolean =>
  /^([^.]+|(rbac\.authorization|networking|storage|scheduling)\.k8s\.io\/.+)$/.test(apiVersion)
const keyOf = ({ kind, metadata }: Unstructured): string => `${kind}/${metadata.name}`

/** The objects that the CRDs serve, best first. `controlled` lists the kinds that have a controller, in the order of their creation. */
export function rankSamples(files: readonly SampleFile[], crds: readonly Unstructured[], controlled: readonly string[]): Candidate[] {
  const candidates = files.flatMap((file) =>
    file.objects.flatMap((object): Candidate[] => {
      const [group, name] = object.apiVersion.split('/')
      const crd = crds.find(({ spec }) => spec?.group === group && spec.names?.kind === object.kind)
      const version = crd?.spec.versions?.find((one: Unstructured) => one.name === name && one.served)
      return version && object.metadata.name ? [{ file, object, isStorageVersion: version.storage === true }] : []
    }),
  )
  const costs = ({ file, object, isStorageVersion }: Candidate): number[] => [
    // Any other version may need the conversion webhook.
    ...[controlled.includes(object.kind), isStorageVersion, hasSpec(object), file.isListed].map((isGood) => (isGood ? 0 : 1)),
    controlled.indexOf(object.kind),
    /(_v\d\w*_[a-z\d]+|sample|basic|minimal|simple)\.\w+$/.test(file.path) ? 0 : 1,
    file.objects.length,
    file.path.length,
  ]
  return candidates.sort(
    (a, b) =>
      costs(a)
        .map((cost, i) => cost - (costs(b)[i] ?? 0))
        .find(Boolean) ?? 0,
  )
}

/** The built-in objects of the chosen file and the samples of other kinds that a spec names, and last the chosen object. */
export function withDependencies({ file, object }: Candidate, ranked: readonly Candidate[], files: readonly SampleFile[]): Unstructured[] {
  const needed = new Map([object, ...file.objects.filter(maySupportSample)].map((one) => [keyOf(one), one]))
  const available = [...ranked.map((one) => one.object), ...files.flatMap(({ objects }) => objects.filter(maySupportSample))].filter(
    ({ kind, metadata }) => kind !== object.kind && [undefined, object.metadata.namespace ?? 'default'].includes(metadata.namespace),
  )
  // The loop also visits what it adds.
  for (const { spec } of needed.values()) {
    const names = textsOf(spec)
    for (const other of available) if (names.includes(other.metadata.name) && !needed.has(keyOf(other))) needed.set(keyOf(other), other)
  }
  // A scaffolded spec holds only a comment.
  return [...needed.values()].reverse().map((one) => (one.spec === null ? { ...one, spec: {} } : one))
}

const textsOf = (value: unknown): string[] => (typeof value === 'string' ? [value] : Object.values(value ?? {}).flatMap(textsOf))
