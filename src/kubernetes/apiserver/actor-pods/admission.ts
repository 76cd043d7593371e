/** The admission plugin ActorPods refuses forged pods with an actor's image (api/pods/actor-pods.ts), so that components can trust it. */
import type { KubeObject } from '../../api/meta/object.js'
import { controllerOf } from '../../api/meta/owner-references.js'
import { actorNamespace, eachProxy, imageOfSubject, subjectOfOwnWorkload, subjectOfPod } from '../../api/pods/actor-pods.js'
import type { Attributes } from '../admission/attributes.js'
import { forbiddenBy } from '../admission/forbidden-by.js'
import type { AdmissionPlugin } from '../admission/plugin.js'
import type { Lookup } from '../watch-cache/lookup.js'

const accountOf = (name: string): string => `system:serviceaccount:${actorNamespace}:${name}`

export const actorPodsAdmission: AdmissionPlugin = {
  name: 'ActorPods',
  resources: ['pods'],
  validate(attributes, { lookup }) {
    const { kind, namespace, subresource, object, old } = attributes
    // Skip bindings and evictions, which are requests to `pods` whose object is not a Pod.
    if (namespace !== actorNamespace || kind.group !== '' || object?.kind !== 'Pod') return
    const subject = subjectOfPod(object)
    if (old && subjectOfPod(old) !== subject)
      throw forbiddenBy(attributes, "a pod's image cannot be changed to or from that of a Troupe actor")
    if (subject === undefined) return
    if (subresource === 'ephemeralcontainers' || subresource === 'resize')
      throw forbiddenBy(attributes, 'the pod stands for a Troupe actor, and has no real containers')
    if (!old && !isGenuine(attributes, object, subject, lookup))
      throw forbiddenBy(attributes, `the image ${imageOfSubject(subject)} is reserved for the pods of the system add-on`)
  },
}

function isGenuine({ user }: Attributes, pod: KubeObject, subject: string, lookup: Lookup): boolean {
  if (subject !== 'dns' && subject !== eachProxy) return user.name === accountOf('system-addon')
  const ownerOf = (object: KubeObject | undefined, resource: string): KubeObject | undefined => {
    const reference = object && controllerOf(object)
    const owner = reference && lookup.get({ group: 'apps', resource }, actorNamespace, reference.name)
    return owner?.metadata.uid === reference?.uid ? owner : undefined
  }
  const [creator, kind, workload] =
    subject === 'dns'
      ? ['replicaset-controller', 'Deployment', ownerOf(ownerOf(pod, 'replicasets'), 'deployments')]
      : ['daemon-set-controller', 'DaemonSet', ownerOf(pod, 'daemonsets')]
  const isController = user.name === accountOf(creator) || user.name === 'system:kube-controller-manager'
  return isController && workload !== undefined && subjectOfOwnWorkload(kind, workload) === subject
}
