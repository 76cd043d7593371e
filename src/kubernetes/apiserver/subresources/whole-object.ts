/**
 * Subresources that take the whole object as their body but update only one part of it: namespaces/finalize,
 * certificatesigningrequests/approval, pods/ephemeralcontainers and pods/resize.
 */

import { cloneJson, putAll } from '../../../base/records.js'
import { type Gates, isGateOn } from '../../api/gates/history.js'
import { keepMetadata } from '../../api/kinds/carry-over.js'
import { withTimestamps } from '../../api/kinds/certificates/certificate-signing-request.js'
import type { KubeObject } from '../../api/meta/object.js'
import { methodNotAllowed } from '../../api/meta/status.js'
import { formatTime } from '../../api/meta/time.js'
import type { CertificateSigningRequest } from '../../api/types/certificates-v1.js'
import type { Container, Namespace, Pod, PodSpec } from '../../api/types/core-v1.js'
import { validateCertificateSigningRequestApproval } from '../../api/validation/certificates/certificate-signing-request.js'
import { each, kubeFinalizer } from '../../api/validation/checks.js'
import { validateEphemeralContainersUpdate, validatePodResize } from '../../api/validation/core/pod-subresources.js'
import { field, invalid } from '../../api/validation/field-path.js'
import { isQualifiedName } from '../../api/validation/names.js'
import type { ApiCall, HandlerResult, ResourceTarget } from '../pipeline/request.js'
import { patch } from '../resource/patch.js'
import type { UpdateRules } from '../resource/prepare.js'
import { present } from '../resource/present.js'
import { put } from '../resource/put.js'
import { resourceOf } from '../resource/read.js'
import type { RequestScope } from '../resource/request-scope.js'

/** Returns a handler for get, update and patch with the given update rules. */
export function wholeObject(rulesOf: () => UpdateRules) {
  return async (scope: RequestScope, call: ApiCall, target: ResourceTarget): Promise<HandlerResult> => {
    const { kind } = target
    switch (target.verb) {
      case 'get':
        return { type: 'object', code: 200, served: present(kind, await scope.reader.get(target, call.query, call)), kind }
      case 'update':
        return put(scope, call, target, rulesOf())
      case 'patch':
        return patch(scope, call, target, rulesOf())
      default:
        throw methodNotAllowed(resourceOf(kind), target.verb)
    }
  }
}

type WritePart = (object: KubeObject, sent: KubeObject, gates: Gates) => void

const updateOnly = { createsWhenAbsent: false, unconditional: true }

/** Resets everything but metadata to the old object. `write` then copies the subresource's part from the object that was sent. */
function onlyPart(write: WritePart): UpdateRules['prepare'] {
  return (object, old, context) => {
    const sent = { ...object }
    for (const name of Object.keys(object)) if (name !== 'metadata') delete object[name]
    const { metadata: _kept, ...rest } = cloneJson(old)
    putAll(object, rest)
    write(object, sent, context)
  }
}

/** namespaces/finalize updates spec.finalizers. Removing the last one deletes a terminating namespace. */
export const finalizeRules = (): UpdateRules => ({
  ...updateOnly,
  prepare: onlyPart((object, sent) => {
    object.spec = cloneJson(sent.spec ?? {})
  }),
  validate: (object) => {
    const path = field('spec', 'finalizers')
    const finalizers = (object as Namespace).spec?.finalizers
    return each(finalizers, path, (name, at) => [
      ...isQualifiedName(name).map((text) => invalid(at, name, text)),
      ...kubeFinalizer(name, at),
    ])
  },
})

/** certificatesigningrequests/approval updates status.conditions and fills in their timestamps. */
export const approvalRules = (): UpdateRules => ({
  ...updateOnly,
  prepare: (object, old, context) => {
    const now = formatTime(context.now)
    onlyPart((target, sent) => {
      const conditions = (sent.status as CertificateSigningRequest['status'])?.conditions ?? []
      const before = (old.status as CertificateSigningRequest['status'])?.conditions ?? []
      target.status = { ...(target.status as object | undefined), conditions: withTimestamps(conditions, before, now) }
    })(object, old, context)
  },
  validate: validateCertificateSigningRequestApproval,
})

/** Like onlyPart(), but also keeps the Pod's old metadata, such as its labels. */
function onlyPodPart(write: WritePart): UpdateRules['prepare'] {
  const prepare = onlyPart(write)
  return (object, old, context) => {
    prepare(object, old, context)
    keepMetadata(object, old)
  }
}

/** pods/ephemeralcontainers updates spec.ephemeralContainers. */
export const ephemeralContainersRules = (): UpdateRules => ({
  ...updateOnly,
  prepare: onlyPodPart((object, sent) => {
    const { ephemeralContainers: _before, ...spec } = (object as Pod).spec ?? { containers: [] }
    const containers = (sent as Pod).spec?.ephemeralContainers
    object.spec = { ...spec, ...(containers ? { ephemeralContainers: cloneJson(containers) } : {}) }
  }),
  validate: validateEphemeralContainersUpdate,
})

/** pods/resize updates the resources of the Pod and its containers, and the containers' resizePolicy. */
export const resizeRules = (): UpdateRules => ({
  ...updateOnly,
  prepare: onlyPodPart((object, sent, gates) => {
    const { resources: before, ...spec } = (object as Pod).spec ?? { containers: [] }
    const wanted: PodSpec = cloneJson((sent as Pod).spec) ?? { containers: [] }
    const resources = isGateOn('InPlacePodLevelResourcesVerticalScaling', gates) ? wanted.resources : before
    object.spec = {
      ...spec,
      ...(resources ? { resources } : {}),
      containers: resized(spec.containers, wanted.containers),
      ...(spec.initContainers || wanted.initContainers
        ? { initContainers: resized(spec.initContainers ?? [], wanted.initContainers ?? []) }
        : {}),
    }
  }),
  validate: validatePodResize,
})

/**
 * Applies the requested resources. If the container names differ, returns the requested containers as they are, for validation to reject.
 */
function resized(containers: readonly Container[], wanted: readonly Container[]): Container[] {
  if (containers.length !== wanted.length || containers.some(({ name }, i) => wanted[i]?.name !== name)) return [...wanted]
  return containers.map(({ resources: _amounts, resizePolicy: _policy, ...rest }, i) => {
    const { resources, resizePolicy } = wanted[i] ?? { name: rest.name }
    return { ...rest, ...(resources ? { resources } : {}), ...(resizePolicy ? { resizePolicy } : {}) }
  })
}
