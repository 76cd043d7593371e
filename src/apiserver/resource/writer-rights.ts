/** Judges who writes an object, for kinds that have fields for which a right to write the object is not enough. */
import type { KubeObject } from '../../api/meta/object.js'
import type { FieldError } from '../../api/validation/field-path.js'
import { forbiddenRequest } from '../authz/forbidden.js'
import { whenAnswered } from '../authz/unanswered.js'
import type { ApiCall, ResourceTarget } from '../pipeline/request.js'
import type { World } from './world.js'

type Write = {
  readonly call: ApiCall
  readonly target: ResourceTarget
  readonly object: KubeObject
  readonly old?: KubeObject
}

/** What the writer may not write. */
export function judgeWriter(world: World, { call, target, object, old }: Write): readonly FieldError[] | Promise<readonly FieldError[]> {
  const { kind, namespace, verb } = target
  const { judgeWriter: judge } = kind.strategy
  if (!judge) return []
  const { user } = call
  const { group, version, plural: resource } = kind
  return whenAnswered(() =>
    judge(object, old, {
      namespace,
      verb,
      user,
      namespaceLabels: () => {
        const found = world.lookup.get({ group: '', resource: 'namespaces' }, '', namespace)
        return found && (found.metadata.labels ?? {})
      },
      refusal: ({ verb: asked, ...where }) => {
        const attributes = { user, verb: asked, resource: { group, version, resource, ...where } }
        const { allowed, reason, error } = world.decide?.(attributes) ?? { allowed: true, reason: '' }
        return allowed ? undefined : forbiddenRequest(attributes, [error, reason].filter(Boolean).join(': ')).message
      },
    }),
  )
}
