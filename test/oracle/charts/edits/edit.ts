/** An edit is a random change to a chart. This file has its type, and the helpers with which edits select objects. */
import type { Random } from '../../../../src/base/random.js'
import type { Draft, Manifest } from '../draft.js'

export interface Edit {
  /** How often the edit is chosen, relative to the others. */
  readonly weight: number
  /** The probability that the installed version has the edit too. */
  readonly inBoth: number
  /**
   * Edits the draft and returns a description. If the chart has nothing suitable, it changes nothing and returns undefined. It must draw
   * the same random numbers for both versions of the chart, so that both get the same edit.
   */
  apply(draft: Draft, random: Random, isUpgrade: boolean): string | undefined
}

interface Reference {
  readonly user: Manifest
  readonly target: Manifest
  rename(name: string): void
}

export const workloadKinds = ['Deployment', 'StatefulSet', 'DaemonSet']
export const titleOf = (object: Manifest): string => `${object.kind}/${object.metadata.name}`
export const podOf = (workload: Manifest): Manifest => workload.spec.template.spec

export function annotate(object: Manifest, annotations: Record<string, string | undefined>): void {
  object.metadata.annotations = { ...object.metadata.annotations, ...annotations }
}

function referenceFields(pod: Manifest): [kind: string, holder: Manifest | undefined, field: string][] {
  const containers = [...(pod.initContainers ?? []), ...pod.containers]
  const variables = containers.flatMap(({ env, envFrom }) => [...(env ?? []).map(({ valueFrom }) => valueFrom ?? {}), ...(envFrom ?? [])])
  const sources = [...(pod.volumes ?? []), ...variables].flatMap((source) => [
    ['ConfigMap', source.configMap ?? source.configMapRef ?? source.configMapKeyRef, 'name'],
    ['Secret', source.secretRef ?? source.secretKeyRef, 'name'],
    ['Secret', source.secret, 'secretName'],
    ['PersistentVolumeClaim', source.persistentVolumeClaim, 'claimName'],
  ])
  return [['ServiceAccount', pod, 'serviceAccountName'], ...sources]
}

/** The references of pod templates to other objects of the chart. */
export const referencesOf = (draft: Draft): Reference[] =>
  draft.objects(...workloadKinds, 'Job').flatMap((user) =>
    referenceFields(podOf(user)).flatMap(([kind, holder, field]) => {
      const target = draft.objects(kind).find(({ metadata }) => metadata.name === holder?.[field])
      return target ? [{ user, target, rename: (name) => Object.assign(holder, { [field]: name }) }] : []
    }),
  )

/** Prefers objects that pods need, because an edit of the others seldom changes the outcome. */
export function pickObject(draft: Draft, random: Random): Manifest {
  const needed = referencesOf(draft).map(({ target }) => target)
  return random.pick(needed.length > 0 && random.chance(0.6) ? needed : draft.objects())
}
