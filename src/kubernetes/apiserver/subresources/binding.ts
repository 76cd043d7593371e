/**
 * pods/binding: assigns a Pod to a node and sets its PodScheduled condition in one write (registry/core/pod/storage BindingREST). A POST to
 * the `bindings` resource does the same.
 */

import { assert } from '../../../base/assert.js'
import { minorOf } from '../../../base/kubernetes-version.js'
import { cloneJson } from '../../../base/records.js'
import { type Gates, isGateOn } from '../../api/gates/history.js'
import { findCondition } from '../../api/meta/conditions.js'
import type { KubeObject } from '../../api/meta/object.js'
import { ApiError, badRequest, conflict, type Status } from '../../api/meta/status.js'
import { formatTime } from '../../api/meta/time.js'
import type { Binding, Pod, PodCondition } from '../../api/types/core-v1.js'
import { dnsSubdomain } from '../../api/validation/checks.js'
import { type FieldError, field, invalid, notSupported, required } from '../../api/validation/field-path.js'
import type { ApiCall, HandlerResult, ResourceTarget } from '../pipeline/request.js'
import { readBody } from '../resource/body.js'
import { keyOf } from '../resource/keys.js'
import { ensureNamespace } from '../resource/prepare.js'
import { resourceOf } from '../resource/read.js'
import type { RequestScope } from '../resource/request-scope.js'
import { updateObject } from '../resource/update.js'
import { parseWriteOptions } from '../resource/write-options.js'
import { admitSubresource, schemaOf } from './common.js'

const gvk = { group: '', version: 'v1', kind: 'Binding' }

/** `kind` is the resource that admission sees. For `bindings` it is not that of pods, whose plugins would take this for a new Pod. */
export async function binding(
  scope: RequestScope,
  call: ApiCall,
  requested: ResourceTarget,
  kind = requested.kind,
): Promise<HandlerResult> {
  const options = parseWriteOptions('CreateOptions', call)
  const object = readBody<Binding>(call, { gvk, schema: schemaOf(scope, gvk) }, scope.registry, options.fieldValidation)
  ensureNamespace(object, requested)
  const { metadata, target: node } = object
  // For the `bindings` resource, only the body has the Pod's name.
  const target = requested.name === '' ? { ...requested, name: metadata.name ?? '' } : requested
  if (target.name === '') throw badRequest('Name parameter required.')
  if (metadata.name !== target.name) throw badRequest(`name in URL does not match name in Binding object`)
  await admitSubresource(scope, { call, target: { ...target, kind }, object, dryRun: options.dryRun })
  const errors = bindingErrors(node, scope.registry.gates)
  if (errors.length > 0) throw new ApiError(500, '', errors.map(({ field: at, detail }) => `${at}: ${detail}`).join(', '))
  const now = formatTime(scope.context.clock.now())
  const { created } = await updateObject(scope, {
    call,
    target,
    dryRun: options.dryRun,
    creates: false,
    isInternal: true,
    rules: { prepare: () => {}, validate: () => [], createsWhenAbsent: false, unconditional: true, uncounted: true },
    admitted: () => object,
    make: (old) => bound(target, old as Pod, { binding: object, now, gates: scope.registry.gates }),
  })
  assert(!created, 'a binding creates no pod')
  const status: Status = { kind: 'Status', apiVersion: 'v1', metadata: {}, status: 'Success', code: 201 }
  return { type: 'status', status }
}

function bindingErrors({ kind, name }: Binding['target'], gates: Gates): FieldError[] {
  const errors: FieldError[] = []
  if (kind && kind !== 'Node') errors.push(notSupported(field('target', 'kind'), kind, ['Node', '<empty>']))
  if (!name) errors.push(required(field('target', 'name')))
  else if (minorOf(gates.kubernetesVersion) >= 37) errors.push(...dnsSubdomain(name, field('target', 'name')))
  else if (name.includes('/') || name.includes('%')) errors.push(invalid(field('target', 'name'), name, "may not contain '/'"))
  return errors
}

function bound(
  target: ResourceTarget,
  old: Pod,
  { binding: { metadata, target: node }, now, gates }: { binding: Binding; now: string; gates: Gates },
): KubeObject {
  const refuse = (why: string): ApiError => conflict({ ...resourceOf(target.kind), resource: 'pods/binding' }, target.name, why)
  for (const [name, member] of [
    ['UID', 'uid'],
    ['ResourceVersion', 'resourceVersion'],
  ] as const) {
    const wanted = metadata[member]
    const is = old.metadata?.[member]
    if (!wanted || wanted === is) continue
    const why = `Precondition failed: ${name} in precondition: ${wanted}, ${name} in object meta: ${is}`
    const key = keyOf(target.kind, target.namespace, target.name)
    throw conflict(
      resourceOf(target.kind),
      target.name,
      `StorageError: invalid object, Code: 4, Key: ${key}, ResourceVersion: 0, AdditionalErrorMsg: ${why}`,
    )
  }
  if (old.metadata?.deletionTimestamp) throw refuse(`pod ${target.name} is being deleted, cannot be assigned to a host`)
  if (old.spec?.nodeName) throw refuse(`pod ${target.name} is already assigned to node "${old.spec.nodeName}"`)
  if (old.spec?.schedulingGates?.length) throw refuse(`pod ${target.name} has non-empty .spec.schedulingGates`)
  assert(node.name, 'a valid binding names its node')
  const pod = cloneJson(old) as Pod & KubeObject
  if (pod.spec) pod.spec.nodeName = node.name
  if (metadata.annotations) pod.metadata.annotations = { ...pod.metadata.annotations, ...metadata.annotations }
  if (metadata.labels && isGateOn('PodTopologyLabelsAdmission', gates)) pod.metadata.labels = { ...pod.metadata.labels, ...metadata.labels }
  // The condition is replaced, so it keeps no reason or message from the time that the pod waited.
  const before = findCondition(pod.status?.conditions, 'PodScheduled')
  const lastTransitionTime = before?.status === 'True' ? before.lastTransitionTime : now
  const condition: PodCondition = { type: 'PodScheduled', status: 'True', lastTransitionTime }
  const others = pod.status?.conditions ?? []
  const conditions = before ? others.map((one) => (one === before ? condition : one)) : [...others, condition]
  pod.status = { ...pod.status, conditions }
  if (isGateOn('ClearingNominatedNodeNameAfterBinding', gates)) delete pod.status.nominatedNodeName
  return pod
}
