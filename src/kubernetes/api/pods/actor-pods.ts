/**
 * Recognizes the pods in kube-system that represent Troupe's own actors. The system add-on reports their status, and no kubelet runs them.
 *
 * Such a pod has the image troupe.local/actors/SUBJECT, where the subject names the actor or actors that it represents. Only the image
 * counts, so a workload that is given a real image becomes an ordinary workload. apiserver/actor-pods/admission.ts refuses any other pod
 * with such an image, and any change to that image.
 */
import type { KubeObject } from '../meta/object.js'
import type { PodSpec } from '../types/core-v1.js'

export const actorNamespace = 'kube-system'
const imagePrefix = 'troupe.local/actors/'

/** The subject of kube-controller-manager's pod: every controller. */
export const allControllers = 'controllers'
/** The subject of the DaemonSet kube-proxy: on each node, that node's proxy. */
export const eachProxy = 'proxy'

/** The subjects whose pods belong to a workload. All others have mirror pods. */
export const actorWorkloads = {
  dns: { kind: 'Deployment', name: 'coredns' },
  [eachProxy]: { kind: 'DaemonSet', name: 'kube-proxy' },
} as const

/** A subject is an actor's name, `allControllers` or `eachProxy`. */
export const imageOfSubject = (subject: string): string => imagePrefix + subject

export const isActorImage = (image: string | undefined): boolean => image?.startsWith(imagePrefix) === true

interface Namespaced {
  readonly metadata: { readonly namespace?: string | undefined }
  readonly spec?: unknown
}

function subjectIn({ metadata }: Namespaced, spec: PodSpec | undefined): string | undefined {
  if (metadata.namespace !== actorNamespace) return undefined
  return spec?.containers?.find(({ image }) => isActorImage(image))?.image?.slice(imagePrefix.length)
}

/** Returns the subject in the pod's image, or undefined for an ordinary pod. */
export const subjectOfPod = (pod: Namespaced): string | undefined => subjectIn(pod, pod.spec as PodSpec | undefined)

/** Returns the subject in the image of the workload's template, or undefined for an ordinary workload. */
export const subjectOfWorkload = (workload: Namespaced): string | undefined =>
  subjectIn(workload, (workload.spec as { template?: { spec?: PodSpec } } | undefined)?.template?.spec)

export const isActorPod = (pod: Namespaced): boolean => subjectOfPod(pod) !== undefined

/** Whether the object is a pod that represents an actor, or a workload that creates such pods. */
export const standsForActor = (object: Namespaced): boolean => (subjectOfPod(object) ?? subjectOfWorkload(object)) !== undefined

/** The subject of the add-on's own Deployment or DaemonSet. Undefined for a copy under another name. */
export function subjectOfOwnWorkload(kind: string, workload: Pick<KubeObject, 'metadata'>): string | undefined {
  const subject = subjectOfWorkload(workload)
  const own = Object.entries(actorWorkloads).find(([key]) => key === subject)?.[1]
  return own?.kind === kind && own.name === workload.metadata.name ? subject : undefined
}

/** The name of a pod's actor, or `allControllers`. Undefined for an ordinary pod. */
export function actorOfPod(pod: Namespaced): string | undefined {
  const subject = subjectOfPod(pod)
  return subject === eachProxy ? `proxy-${(pod.spec as PodSpec).nodeName ?? ''}` : subject
}
