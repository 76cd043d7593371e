/** Updates managedFields for a PUT, or for a patch that is not an apply. */
import type { KubeObject } from '../../api/meta/object.js'
import { ApiError } from '../../api/meta/status.js'
import { withoutManagedFields } from '../../api/patch/track-update.js'
import { withWebhookConversions } from '../custom-resources/tracking-conversions.js'
import type { ResourceTarget } from '../pipeline/request.js'
import type { RequestScope } from './request-scope.js'
import { trackWrite } from './tracking.js'

interface Update {
  readonly target: ResourceTarget
  readonly manager: string
  readonly object: KubeObject
  readonly old: KubeObject | undefined
}

/** As upstream's UpdateNoErrors(), it clears managedFields if a conversion webhook fails, and lets the write go on. */
export function trackRequest(scope: RequestScope, { target, manager, object, old }: Update): KubeObject | Promise<KubeObject> {
  const { kind, subresource, name } = target
  const tracked = { registry: scope.registry, kind, subresource: subresource?.name ?? '', manager, now: scope.context.clock.now() }
  if (!kind.versions?.webhook) return trackWrite(tracked, object, old)
  const converting = withWebhookConversions(scope.converter, kind.versions, name, (convert) =>
    trackWrite({ ...tracked, convert }, object, old),
  )
  return converting.catch((error: unknown) => (error instanceof ApiError ? withoutManagedFields(object) : Promise.reject(error)))
}
