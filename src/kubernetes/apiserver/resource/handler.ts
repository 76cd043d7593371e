/** The resource handler: dispatches a request by kind, subresource and verb. */

import { unreachable } from '../../../base/assert.js'
import { omitManagedFieldsHeader } from '../../api/meta/headers.js'
import { methodNotAllowed } from '../../api/meta/status.js'
import type { ApiCall, Handler, HandlerResult, ResourceTarget } from '../pipeline/request.js'
import { binding } from '../subresources/binding.js'
import { subresourceHandlers } from '../subresources/catalog.js'
import { componentStatuses } from './component-status.js'
import { create } from './create.js'
import { remove } from './delete.js'
import { deleteCollection } from './delete-collection.js'
import { writeOwnStatus } from './own-status.js'
import { patch } from './patch.js'
import { updateRules } from './prepare.js'
import { present } from './present.js'
import { put } from './put.js'
import { resourceOf } from './read.js'
import { warnTo } from './request-attributes.js'
import type { RequestScope } from './request-scope.js'
import { interestOf } from './selection.js'
import { watch } from './watch.js'
import { isOwnStatusWrite } from './writer.js'

export function createHandler(scope: RequestScope): Handler {
  return async (call) => {
    const { target } = call
    if (target.type !== 'resource') throw methodNotAllowed({ group: '', resource: '' }, call.method)
    await scope.watchCache.filled
    if (target.kind.deprecation) warnTo(call)(target.kind.deprecation)
    if (target.kind.group === '' && target.kind.plural === 'bindings') return onBinding(scope, call, target)
    if (target.kind.group === '' && target.kind.plural === 'componentstatuses') return componentStatuses(scope, call, target)
    if (scope.trustsOwnStatus && isOwnStatusWrite(call))
      return (await writeOwnStatus(scope, call, target)) ?? onResource(scope, call, target)
    return target.subresource && target.subresource.name !== 'status' ? onSubresource(scope, call, target) : onResource(scope, call, target)
  }
}

/** Handles a POST to the `bindings` resource, where the body names the Pod. */
function onBinding(scope: RequestScope, call: ApiCall, target: ResourceTarget): Promise<HandlerResult> {
  const pods = scope.registry.findKind({ group: '', version: 'v1', kind: 'Pod' })
  if (!pods || target.verb !== 'create') throw methodNotAllowed(resourceOf(target.kind), target.verb)
  return binding(scope, call, { ...target, kind: pods, name: '' }, target.kind)
}

async function onResource(scope: RequestScope, call: ApiCall, target: ResourceTarget): Promise<HandlerResult> {
  const { kind, verb, subresource } = target
  switch (verb) {
    case 'get':
      return { type: 'object', code: 200, served: present(kind, await scope.reader.get(target, call.query, call)), kind }
    case 'list':
      return scope.reader.list(target, call.query, call, interestOf(call))
    case 'watch':
      return watch(
        scope,
        target,
        call.query,
        call.signal,
        omitManagedFieldsHeader in call.headers ? call.sender?.name : undefined,
        interestOf(call),
      )
    case 'create':
      return create(scope, call, target)
    case 'update':
      return put(scope, call, target, updateRules(kind, subresource?.name ?? ''))
    case 'patch':
      return patch(scope, call, target, updateRules(kind, subresource?.name ?? ''))
    case 'delete':
      return remove(scope, call, target)
    case 'deletecollection':
      return deleteCollection(scope, call, target)
    case 'connect':
      throw methodNotAllowed(resourceOf(kind), verb)
    default:
      return unreachable(verb)
  }
}

async function onSubresource(scope: RequestScope, call: ApiCall, target: ResourceTarget): Promise<HandlerResult> {
  const name = target.subresource?.name ?? ''
  const handle = subresourceHandlers[name]
  if (!handle) throw methodNotAllowed(resourceOf(target.kind), call.method)
  return handle(scope, call, target)
}
