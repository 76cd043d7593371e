/**
 * Subresources whose body is the whole object, of which they write one part: namespaces/finalize,
 * certificatesigningrequests/approval, pods/ephemeralcontainers, pods/resize. All else stays as it is.
 */

import { keepMetadata } from '../../api/kinds/carry-over.js'
import type { KubeObject } from '../../api/meta/object.js'
import { methodNotAllowed } from '../../api/meta/status.js'
import { formatTime } from '../../api/meta/time.js'
import type { Container, Namespace, Pod, PodSpec } from '../../api/types/core-v1.js'
import { validateCertificateSigningRequestApproval } from '../../api/validation/certificates/certificate-signing-request.js'
import { each, kubeFinalizer } from '../../api/validation/checks.js'
import { validateEphemeralContainersUpdate, validatePodResize } from '../../api/validation/core/pod-subresources.js'
import { field, invalid } from '../../api/validation/field-path.js'
import { isQualifiedName } from '../../api/validation/names.js'
import { putAll } from '../../base/records.js'
import type { Answer, ApiCall, ResourceTarget } from '../pipeline/request.js'
import { patch } from '../resource/patch.js'
import type { UpdateRules } from '../resource/prepare.js'
import { present } from '../resource/present.js'
import { put } from '../resource/put.js'
import { resourceOf } from '../resource/read.js'
import type { World } from '../resource/world.js'

/** A handler that reads the object, and writes it by these rules. */
export function wholeObject(rulesOf: () => UpdateRules) {
  return async (world: World, call: ApiCall, target: ResourceTarget): Promise<Answer> => {
    const { kind } = target
    switch (target.verb) {
      case 'get':
        return { type: 'object', code: 200, served: present(kind, await world.reader.get(target, call.query, call)), kind }
      case 'update':
        return put(world, call, target, rulesOf())
      case 'patch':
        return patch(world, call, target, rulesOf())
      default:
        throw methodNotAllowed(resourceOf(kind), target.verb)
    }
  }
}

const never = { createsWhenAbsent: false, unconditional: true }

/** Everything of the old object but metadata that clients may write; then `write` sets the part. */
function onlyPart(write: (object: KubeObject, sent: KubeObject) => void): UpdateRules['prepare'] {
  return (object, old) => {
    const sent = { ...object }
    for (const name of Object.keys(object)) if (name !== 'metadata') delete object[name]
    const { metadata: _kept, ...rest } = structuredClone(old)
    putAll(object, rest)
    write(object, sent)
  }
}

/** namespaces/finalize: spec.finalizers; the namespace goes with the last of them. */
export const finalizeRules = (): UpdateRules => ({
  ...never,
  prepare: onlyPart((object, sent) => {
    object.spec = structuredClone(sent.spec ?? {})
  }),
  validate: (object) => {
    const path = field('spec', 'finalizers')
    const finalizers = (object as unknown as Namespace).spec?.finalizers
    return each(finalizers, path, (name, at) => [
      ...isQualifiedName(name).map((text) => invalid(at, name, text)),
      ...kubeFinalizer(name, at),
    ])
  },
})

/** certificatesigningrequests/approval: status.conditions, with their times. */
export const approvalRules = (): UpdateRules => ({
  ...never,
  prepare: (object, old, context) => {
    const now = formatTime(context.now)
    onlyPart((target, sent) => {
      const conditions = (sent.status as { conditions?: Condition[] } | undefined)?.conditions ?? []
      const before = (old.status as { conditions?: Condition[] } | undefined)?.conditions ?? []
      target.status = { ...(target.status as object | undefined), conditions: conditions.map((one) => timed(one, before, now)) }
    })(object, old, context)
  },
  validate: validateCertificateSigningRequestApproval,
})

interface Condition {
  readonly type: string
  readonly status: string
  readonly lastUpdateTime?: string
  readonly lastTransitionTime?: string
  readonly [name: string]: unknown
}

function timed(condition: Condition, before: readonly Condition[], now: string): Condition {
  const old = before.find(({ type }) => type === condition.type)
  return {
    ...condition,
    lastUpdateTime: condition.lastUpdateTime ?? now,
    lastTransitionTime: condition.lastTransitionTime ?? (old && old.status === condition.status ? (old.lastTransitionTime ?? now) : now),
  }
}

/** As onlyPart(), of a Pod; its labels and the like stay too. */
function onlyPodPart(write: (object: KubeObject, sent: KubeObject) => void): UpdateRules['prepare'] {
  const prepare = onlyPart(write)
  return (object, old, context) => {
    prepare(object, old, context)
    keepMetadata(object, old)
  }
}

/** pods/ephemeralcontainers: spec.ephemeralContainers. */
export const ephemeralContainersRules = (): UpdateRules => ({
  ...never,
  prepare: onlyPodPart((object, sent) => {
    const { ephemeralContainers: _before, ...spec } = (object as unknown as Pod).spec ?? { containers: [] }
    const containers = (sent as unknown as Pod).spec?.ephemeralContainers
    object.spec = { ...spec, ...(containers ? { ephemeralContainers: structuredClone(containers) } : {}) }
  }),
  validate: validateEphemeralContainersUpdate,
})

/** pods/resize: the resources of containers and of the Pod, and how they take a change. */
export const resizeRules = (): UpdateRules => ({
  ...never,
  prepare: onlyPodPart((object, sent) => {
    const { resources: _before, ...spec } = (object as unknown as Pod).spec ?? { containers: [] }
    const wanted: PodSpec = structuredClone((sent as unknown as Pod).spec) ?? { containers: [] }
    object.spec = {
      ...spec,
      ...(wanted.resources ? { resources: wanted.resources } : {}),
      containers: resized(spec.containers, wanted.containers),
      ...(spec.initContainers || wanted.initContainers
        ? { initContainers: resized(spec.initContainers ?? [], wanted.initContainers ?? []) }
        : {}),
    }
  }),
  validate: validatePodResize,
})

/** The containers with the resources that are wanted; just what is wanted when other containers are, for validation to refuse. */
function resized(containers: readonly Container[], wanted: readonly Container[]): Container[] {
  if (containers.length !== wanted.length || containers.some(({ name }, i) => wanted[i]?.name !== name)) return [...wanted]
  return containers.map(({ resources: _amounts, resizePolicy: _policy, ...rest }, i) => {
    const { resources, resizePolicy } = wanted[i] ?? { name: rest.name }
    return { ...rest, ...(resources ? { resources } : {}), ...(resizePolicy ? { resizePolicy } : {}) }
  })
}
